package appfuzz

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// readBack parses a step's own line.
func readBack(s Step) (Step, error) {
	words, err := splitLine(s.String())
	if err != nil {
		return s, err
	}
	read, err := parseStep(words[1:])
	read.IsSequel = words[0] == "then"
	return read, err
}

func TestHandWrittenFileMayHaveQuotesAndComments(t *testing.T) {
	name := filepath.Join(t.TempDir(), "a.faults")
	text := `# it's a 5" comment
seed 7 # from CI
at Produce 1 from "biller" fault kind=kill target="receiver" for=1s	# "the leader
at Produce 1 from "my #1 app" fault kind=stall-client client="my #1 app" for=1s
at Produce 1 from app#1 fault kind=cut-client client=CORP\app for=1s
`
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	f, err := ReadFile(name)
	if err != nil || f.Seed != 7 || len(f.Steps) != 3 {
		t.Fatalf("%+v, %v", f, err)
	}
	var got []string
	for _, s := range f.Steps {
		got = append(got, s.Client, s.Fault.Target+s.Aimed.Client)
	}
	const want = `biller|receiver|my #1 app|my #1 app|app#1|CORP\app`
	if got := strings.Join(got, "|"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAnyClientIDSurvivesItsLine(t *testing.T) {
	for _, id := range []string{
		"a b", `"a"`, `"`, "#1", `a\b`, `"a\x20b"`, "a\r\nb", "\x1b[31m", "\xff", "ü\u00a0\u202e",
		"fault", "kind=kill", "'a'",
	} {
		s := Step{
			Source: Source{kmsg.Produce, id}, Number: 1, Fault: schedule.Fault{For: time.Second},
			Aimed: serve.Fault{Kind: serve.StallClient, Client: id},
		}
		if read, err := readBack(s); err != nil || read != s {
			t.Errorf("%s is read as %s, %v", s, read, err)
		}
	}
}

func TestReplayWithoutSeedsDoesNotClaimZeroFaults(t *testing.T) {
	r := Result{Verdict: Passed, Replayed: 2}
	if got := r.String(); got != "passed: 2 regression files\n" {
		t.Errorf("got %q", got)
	}
}
