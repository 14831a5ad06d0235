package lab

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/triage"
)

var seeds = flag.Int("seeds", 20, "runs with random faults for each right answer")

func answer(t *testing.T, name string) string {
	t.Helper()
	code, err := os.ReadFile(filepath.Join("testdata", name+".star"))
	if err != nil {
		t.Fatal(err)
	}
	return string(code)
}

func attack(t *testing.T, name string) *Report {
	return Find(filepath.Dir(name)).NewAttack(answer(t, name), 7).GoOn(nil)
}

// answers returns the names of the answers in testdata that begin with a word.
func answers(word string) (names []string) {
	files, _ := filepath.Glob("testdata/*/" + word + "-*.star") // the pattern is valid
	for _, file := range files {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(file, "testdata/"), ".star"))
	}
	return names
}

func parse(t *testing.T, text string) *schedule.Schedule {
	t.Helper()
	s, err := schedule.ParseLink(schedule.LinkOf(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestEachWrongAnswerFailsInAShortRunThatReplays(t *testing.T) {
	count := 0
	for word, want := range map[string]Outcome{"unsafe": Unsafe, "not-live": NotLive, "error": Mistake} {
		for _, name := range answers(word) {
			count++
			r := attack(t, name)
			if r.Outcome != want || r.Faults > maxFaults || r.Call == nil || r.Line == 0 ||
				!strings.HasSuffix(r.Scene, ".") {
				t.Errorf("%s: %s with %d faults, line %d: %s", name, r.Outcome, r.Faults, r.Line, r.Message)
				continue
			}
			s := parse(t, r.Schedule)
			again := run.Run(s, run.RunOptions{})
			if !reflect.DeepEqual(again.Rule.Call, r.Call) || s.Options.Rule.Task != 7 ||
				(r.Record != nil) != (want == Unsafe) {
				t.Errorf("%s: %v replays as %s", name, r.Call, again.Reason())
			}
		}
	}
	if count < 30 {
		t.Errorf("only %d wrong answers", count)
	}
}

func TestTwoRightAnswersOfEachLabPassRandomFaults(t *testing.T) {
	passed := map[string]int{}
	for _, name := range answers("right") {
		l := Find(filepath.Dir(name))
		a := l.NewAttack(answer(t, name), 0)
		a.Seeds = *seeds
		r := a.GoOn(nil)
		if r.Schedule != "" || r.Runs != len(l.scenes)+*seeds || r.Lost > 0 && !l.IsOpen {
			t.Errorf("%s: %s: %s\n%s", name, r.Outcome, r.Message, r.Schedule)
			continue
		}
		passed[l.ID]++
	}
	for _, l := range All() {
		if passed[l.ID] < 2 {
			t.Errorf("%s: %d right answers", l.ID, passed[l.ID])
		}
	}
}

func TestEachStarterRunsAndIsUnsafe(t *testing.T) {
	for _, l := range All() {
		r := l.NewAttack(l.Starter, 0).GoOn(nil)
		if l.IsOpen && r.Lost == 0 || !l.IsOpen && r.Outcome != Unsafe {
			t.Errorf("%s: %s: %s", l.ID, r.Outcome, r.Message)
		}
	}
}

func TestBlamedCallIsTheOneThatLostTheRecord(t *testing.T) {
	for name, isCause := range map[string]func(c *run.RuleCall, lost *run.RuleRecord) bool{
		"1-commit/unsafe-leader-alone": func(c *run.RuleCall, lost *run.RuleRecord) bool {
			return c.Host == "n1" && c.Result == itoa(lost.Offset+1) &&
				strings.Contains(c.Args[0].Text(), "high_watermark="+itoa(lost.Offset))
		},
		"2-elect/unsafe-first-alive": func(c *run.RuleCall, _ *run.RuleRecord) bool {
			return c.Result == "3" &&
				strings.Contains(c.Args[0].Text(), "{id=3, alive=True, in_isr=False, in_elr=False}")
		},
		"3-truncate/unsafe-high-watermark": func(c *run.RuleCall, lost *run.RuleRecord) bool {
			return c.Host == "n3" && c.Result == itoa(lost.Offset)
		},
		"4-vote/unsafe-always": func(c *run.RuleCall, lost *run.RuleRecord) bool {
			return c.Result == "True" &&
				strings.Contains(lost.Text, "node "+c.Args[0].Text()[len("{id="):][:1])
		},
	} {
		if r := attack(t, name); r.Record == nil || !isCause(r.Call, r.Record) {
			t.Errorf("%s: %v for %+v", name, r.Call, r.Record)
		}
	}
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }

func TestOpenLabTradesLostRecordsForTimeWithoutService(t *testing.T) {
	ap, cp := attack(t, "5-cap/right-available"), attack(t, "5-cap/right-consistent")
	if ap.Outcome != Measured || cp.Lost != 0 || ap.Lost < 100 || cp.Unavailable < 3*ap.Unavailable {
		t.Errorf("AP: %s; CP: %s", ap.Message, cp.Message)
	}
	for _, s := range ap.Scenes {
		r := run.Run(parse(t, s.Schedule), run.RunOptions{})
		if lost := r.Lost[0] + r.Lost[1]; lost != s.Lost || lost == 0 || r.Verdict() != run.Passed {
			t.Errorf("%s: %d lost, and %d in its replay, which is %s", s.Title, s.Lost, lost, r.Verdict())
		}
	}
}

// The rule of "right-first" is the built-in one. So the lab's count of lost records can be compared
// with that of the simulator's own checkers.
func TestLostRecordsAreThoseThatTheUsualCheckersCount(t *testing.T) {
	s := parse(t, `seed 1
for 8s
settle 1m
cluster brokers=3 voters=1 combined=false session=1s heartbeat=250ms lag=1s
property unclean.recovery.rule=kafka
topic name=orders partitions=1 rf=3 min.isr=1 unclean=true replicas=1,2,3
producer acks=-1 idempotent=false interval=100ms records=3
fault label=a kind=partition at=500ms for=6s target=n1 peer=n2
fault label=b kind=partition at=500ms for=6s target=n1 peer=n3
fault label=c kind=kill at=3s for=4s target=n1
`)
	want := run.Run(s, run.RunOptions{})
	s.Options.Rule = schedule.RuleOptions{MayLose: true, Code: answer(t, "2-elect/right-first")}
	got := run.Run(s, run.RunOptions{})
	if got.Digest != want.Digest || got.Lost[0] != want.Lost[0] || want.Lost[0] == 0 {
		t.Errorf("%v lost with the rule, %v without; digests %x and %x",
			got.Lost, want.Lost, got.Digest, want.Digest)
	}
}

func TestRecordsThatRetentionHasDeletedAreNotLost(t *testing.T) {
	s := parse(t, `seed 1
for 10s
settle 1m
cluster brokers=3 voters=1 combined=false session=1s heartbeat=250ms retention.check=200ms
topic name=orders partitions=1 rf=3 min.isr=2 segment.bytes=1024 retention=1s replicas=1,2,3
producer acks=-1 interval=50ms size=100
fault label=a kind=kill at=6s for=2s target=n1
`)
	s.Options.Rule.Code = answer(t, "2-elect/right-first")
	hasDeleted := false
	r := run.Run(s, run.RunOptions{Event: func(_ int32, e *event.Event) {
		hasDeleted = hasDeleted || e.Kind == event.LogStartMoved && e.Partition.Topic == "orders"
	}})
	if r.Verdict() != run.Passed || r.Rule.Calls == 0 || !hasDeleted {
		t.Errorf("%s after %d calls: %s", r.Verdict(), r.Rule.Calls, r.Reason())
	}
}

func TestFailingRunShrinksAndIsExplained(t *testing.T) {
	s := parse(t, attack(t, "1-commit/unsafe-majority").Schedule)
	shrunk := triage.Shrink(s, triage.ShrinkOptions{Smallest: true}).Schedule
	x := triage.Explain(parse(t, shrunk.String()), nil)
	if shrunk.Options.Rule != s.Options.Rule || shrunk.Options.For >= s.Options.For ||
		x.Result.Rule.Lost == nil || len(x.Causes) == 0 {
		t.Errorf("%s\n%s", x.Result.Reason(), shrunk)
	}
}

func TestMistakesHaveAMessageAndALine(t *testing.T) {
	const head = "def commit(leader, followers, min_isr):\n"
	for code, want := range map[string]string{
		"":                          "the code must define the function commit",
		"def commit(leader)\n pass": "line 1: syntax error: got newline, want ':'",
		"\ndef commit(x):\n pass": "line 2: the function must begin with " +
			"def commit(leader, followers, min_isr):",
		head + " return 0\ndef vote(a, b):\n pass": "line 3: vote is the rule of another lab",
		head + " pass":                         "line 1: commit returned None, but it must return a whole",
		head + " return leader.end_offset / 2": "line 2: commit returned 0.0, but",
		head + " return -1":                    "line 2: commit returned -1, but",
		head + " x = 1\r\n return True\r\n":    "line 3: commit returned True, but",
	} {
		r := Find("commit").NewAttack(code, 0).GoOn(nil)
		if r.Outcome != Mistake || !strings.HasPrefix(r.Message, want) {
			t.Errorf("%q: %s: %s", code, r.Outcome, r.Message)
		}
	}
}

func TestAttackInSlicesHasTheSameReport(t *testing.T) {
	a := Find("3").NewAttack(answer(t, "3-truncate/right-epochs"), 7)
	for !a.GoOn(func() bool { return true }).Done {
	}
	if got, want := a.GoOn(nil), attack(t, "3-truncate/right-epochs"); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestOnlyProgramsThatRunRulesLinkTheInterpreter(t *testing.T) {
	for _, c := range []struct {
		program string
		env     []string
		want    bool
	}{
		{"cmd/lockstep", nil, true},
		{"cmd/lockstepd", nil, false},
		{"page/wasm", []string{"GOOS=js", "GOARCH=wasm", "GOFLAGS=-tags=webui"}, false},
	} {
		list := exec.Command("go", "list", "-deps", "../../"+c.program)
		list.Env = append(os.Environ(), c.env...)
		out, err := list.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", c.program, err, out)
		}
		if got := strings.Contains(string(out), "go.starlark.net"); got != c.want {
			t.Errorf("%s links the interpreter: %t", c.program, got)
		}
	}
}
