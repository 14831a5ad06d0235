package triage

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// wideTerminal wraps no line.
type wideTerminal struct{ strings.Builder }

func (*wideTerminal) Columns() int { return 1000 }

func TestExplanationEndsWithTheViolationAndNamesTheFault(t *testing.T) {
	s := brokenSchedule()
	s.Options.Cluster.Session, s.Options.Cluster.ReplicaLag = 20*time.Second, time.Second
	s.Faults[0] = schedule.Fault{Label: "isolate/0", Kind: schedule.IsolateNodes, At: 1100 * time.Millisecond, For: 10 * time.Second, Target: "follower:t0/0"}                      // it leaves the ISR
	s.Faults = append(s.Faults, schedule.Fault{Label: "restart-storm/0", Kind: schedule.RestartStorm, At: 50 * time.Millisecond, For: time.Second, Target: "leader:t0/0", Size: 6}) // there is much to tell
	x := Explain(s, nil)
	var printed wideTerminal
	x.Print(&printed)
	events, _, _ := strings.Cut(printed.String(), "\n\n")
	if n := strings.Count(events, "\n"); x.Left == 0 || n != explainCauses { // and the omitted count
		t.Fatalf("%d lines, and %d causes left out", n, x.Left)
	}
	last := x.Causes[len(x.Causes)-1]
	if !strings.HasPrefix(last.What, "violation") || !strings.HasPrefix(x.Verdict(), "P9 broken: ") {
		t.Errorf("%+v; %s", last, x.Verdict())
	}
	if !slices.ContainsFunc(x.Causes, func(c Cause) bool { return strings.HasPrefix(c.What, "fault isolate/0 (begins") }) {
		t.Error("nothing of the fault")
	}
	if !slices.IsSortedFunc(x.Causes, func(a, b Cause) int { return int(a.T - b.T) }) {
		t.Error("not in the order of time")
	}
}

func TestExplanationNamesTheHarmBehindAWaiver(t *testing.T) {
	text, err := os.ReadFile("../testdata/excuses/file-damaged.txt")
	if err != nil {
		t.Fatal(err)
	}
	const harm = "harm behind file-damaged: corrupt or missing file on node 1, " +
		"t0-0/00000000000000000000.log, "
	for strict, times := range map[string]string{"": "from ", "file-damaged": "since "} {
		s, err := schedule.ParseSchedule(string(text))
		if err != nil {
			t.Fatal(err)
		}
		s.Options.Strict = strict
		var printed wideTerminal
		if Explain(s, nil).Print(&printed); strings.Count(printed.String(), harm+times) != 1 {
			t.Errorf("strict about %q:\n%s", strict, printed.String())
		}
	}
}

func TestManualStatesHowManyEventsAnExplanationHas(t *testing.T) {
	text, err := os.ReadFile("../../docs/simulator.md")
	want := fmt.Sprintf("at most %d events", explainCauses)
	if err != nil || !strings.Contains(string(text), want) {
		t.Errorf("the manual lacks %q; %v", want, err)
	}
}

func TestExplanationHasOnlyTheFirstViolation(t *testing.T) {
	text, err := os.ReadFile("../../examples/lost-write.txt")
	if err != nil {
		t.Fatal(err)
	}
	s, err := schedule.ParseSchedule(string(text))
	if err != nil {
		t.Fatal(err)
	}
	x := Explain(s, nil)
	lines := slices.DeleteFunc(x.Causes, func(c Cause) bool { return c.Why != "the violation" })
	if len(x.Result.Violations) < 2 || len(lines) != 1 ||
		!strings.Contains(lines[0].What, x.Result.Violations[0].Text) {
		t.Errorf("%d violations, explained as %v", len(x.Result.Violations), lines)
	}
}

func TestRunThatPassesHasNothingToExplain(t *testing.T) {
	s := schedule.DrawFor(5, time.Second)
	s.Faults = nil
	if x := Explain(s, nil); len(x.Causes) != 0 || !strings.HasPrefix(x.Verdict(), "passed") {
		t.Errorf("%d causes: %s", len(x.Causes), x.Verdict())
	}
	if row := Blame(s, BlameOptions{Points: 3, Runs: 1}); row != nil {
		t.Errorf("%v", row)
	}
}

func TestOddsJumpWhenTheFaultHasBegun(t *testing.T) {
	s := brokenSchedule()
	s.Faults = s.Faults[:1]
	s.Faults[0].For = 2800 * time.Millisecond // drawn later or shorter, it heals in time for the end
	row := Blame(s, BlameOptions{Points: 5, Runs: 6})
	if again := Blame(s, BlameOptions{Points: 5, Runs: 6}); !slices.Equal(row, again) {
		t.Errorf("%v, then %v", row, again)
	}
	if len(row) != 5 || row[4].Violated != 6 {
		t.Errorf("%v", row)
	}
}

func TestRunIsTheSameUpToTheMomentFromWhichItIsDrawnAnew(t *testing.T) {
	s := schedule.DrawFor(5, 2*time.Second)
	s.Faults = nil
	const at = time.Second
	began := scheduler.Instant(0)
	run.Run(s, run.RunOptions{Watch: startWatch{began: &began}})
	one := Traced(s, nil)
	other := func(tr trace.Tracer) error {
		run.Run(s, run.RunOptions{Trace: tr, Reseed: &run.Reseeding{At: at, Salt: 77}})
		return nil
	}
	partings, err := DiffTraces(one, other, 3)
	if err != nil || len(partings) == 0 {
		t.Fatalf("%v: the runs are equal", err)
	}
	if p := partings[0]; p.A[0].T < began.Add(at) || p.A[0].T > began.Add(at+200*time.Millisecond) {
		t.Errorf("part at %s, drawn anew from %s", trace.Clock(p.A[0].T), trace.Clock(began.Add(at)))
	}
}

// A file of the metadata log has two harms, and is behind two waivers.
func TestExplanationNamesADamagedFileOnce(t *testing.T) {
	text, err := os.ReadFile("../testdata/schedules/segment-lacks-its-last-byte.txt")
	if err != nil {
		t.Fatal(err)
	}
	s, err := schedule.ParseSchedule(string(text))
	if err != nil {
		t.Fatal(err)
	}
	var printed wideTerminal
	Explain(s, nil).Print(&printed)
	if got := printed.String(); strings.Count(got, "harm behind ") != 1 ||
		!strings.Contains(got, "harm behind voter-disk-lost, file-damaged: ") {
		t.Error(got)
	}
}
