package lesson

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/base/textfile"
)

// small is a lesson with one of everything.
const small = `lesson: A title
claim: A claim
that goes on.

schedule:
seed 1
for 10s
topic name=orders partitions=1 rf=3 min.isr=2 segment.bytes=1048576 replicas=1,2,3
producer interval=250ms
consumer wait=500ms

shows: lost = 0

at 2s:
look: Broker 1
shows: leader = 1
So far {acked} orders. Remember: it is
the first paragraph.

The second one.
question: What?
answer: This.
because: No.
right: That.
because: Yes, at {leader}.

# a note
task: Do it.
change: faults, topic min.isr
hint: Think.
goal: lost ≥ 1
solution:
fault label=a kind=kill at=1s for=1s target=n1
`

func TestALessonHasWhatItsFileSays(t *testing.T) {
	l, err := Parse("small", small)
	if err != nil {
		t.Fatal(err)
	}
	s := l.Steps[0]
	if l.Title != "A title" || l.Claim != "A claim that goes on." || len(l.Shows) != 1 || len(l.Steps) != 1 || s.Look != "broker 1" || len(s.Shows) != 1 {
		t.Errorf("%+v", l)
	}
	if want := "So far {acked} orders. Remember: it is the first paragraph.\n\nThe second one."; s.Text != want {
		t.Errorf("%q", s.Text)
	}
	if len(s.Answers) != 2 || s.Answers[0].Right || !s.Answers[1].Right || s.Answers[1].Because != "Yes, at {leader}." {
		t.Errorf("%+v", s)
	}
	if k := l.Task; k.Text != "Do it." || k.Hint != "Think." || len(k.Change) != 2 || k.Goals[0].String() != "lost of producer 1 >= 1" {
		t.Errorf("%+v", k)
	}
	if b := l.Begin(7); b.Seed != 7 || b.Scenario != "lesson/small" || len(b.Faults) != 0 {
		t.Errorf("%s", b)
	}
}

// Notepad writes a byte order mark and CRLF, PowerShell UTF-16, and old Macs CR.
func TestALessonIsReadAsProgramsSaveIt(t *testing.T) {
	wide := "\xff\xfe"
	for _, r := range strings.ReplaceAll(small, "\n", "\r\n") {
		wide += string([]byte{byte(r), byte(r >> 8)})
	}
	for name, text := range map[string]string{
		"BOM and CRLF": "\ufeff" + strings.ReplaceAll(small, "\n", "\r\n"),
		"CR":           strings.ReplaceAll(small, "\n", "\r"),
		"UTF-16":       wide,
		"no last line": strings.TrimSpace(small),
		"from Word":    strings.ReplaceAll(small, ": ", ":\u00a0"),
		"indented":     strings.ReplaceAll(small, "\n", "  \n\t"),
	} {
		l, err := Parse("small", textfile.Decode([]byte(text)))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if l.Steps[0].Text != "So far {acked} orders. Remember: it is the first paragraph.\n\nThe second one." || len(l.Schedule.Options.Topics) != 1 {
			t.Errorf("%s: %+v", name, l.Steps[0])
		}
	}
}

func TestErrorsNameTheLineAndTheCause(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"lesson: A title", "A title", `small, line 1: a lesson begins with "lesson:"`},
		{"claim: A", "clam: A", `small, line 2: "clam:" begins nothing`},
		{"for 10s", "fro 10s", `small, line 7: unknown line "fro"`},
		{"rf=3", "rf=4", "small, line 5: schedule: topic"},
		{"lost = 0", "loss = 0", `small, line 12: no run has "loss"`},
		{"lost = 0", "lost", `small, line 12: "lost" compares nothing`},
		{"lost = 0", "lost = none", `small, line 12: "none" is no number`},
		{"lost = 0", "lost at 3s = 0", "small, line 12: lost is known in the end only"},
		{"lost = 0", "lost of writer 2 = 0", "small, line 12: there is no producer 2"},
		{"lost = 0", "log end = 0", "small, line 12: log end needs a broker"},
		{"lost = 0", "isr < 1", "small, line 12: isr can be = or !="},
		{"at 2s:", "at noon:", `small, line 14: "noon" is no time`},
		{"at 2s:", "at 12s:", "small, line 14: the run is over after 10s"},
		{"look: Broker 1", "look: broker 4", `small, line 15: the web UI has no "broker 4"`},
		{"{acked}", "{asked}", `small, line 17: {asked}: no run has "asked"`},
		{"right: That.", "answer: That.", "small: the step at 2s has a question that needs two answers"},
		{"because: No.\n", "", `small: the step at 2s has an answer without "because:"`},
		{"topic min.isr", "topic min", `small, line 29: "topic min" is neither faults nor a setting`},
		{"goal: lost ≥ 1\n", "", `small: the task has no "goal:"`},
		{"kind=kill", "kind=kil", `small, line 32: the solution: kind: no fault kind "kil"`},
		{"change: faults, ", "change: ", "the solution: the faults are not those of the task"},
	} {
		if !strings.Contains(small, c.old) {
			t.Fatalf("the lesson has no %q", c.old)
		}
		_, err := Parse("small", strings.Replace(small, c.old, c.new, 1))
		if err == nil || !strings.HasPrefix(err.Error(), c.want) && !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("%q for %q: %v", c.new, c.old, err)
		}
	}
}
