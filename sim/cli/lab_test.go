package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// wantOutput runs a command, and checks its exit code and parts of what it prints.
func wantOutput(t *testing.T, args []string, code int, parts ...string) string {
	t.Helper()
	got, out, errOut := call(args...)
	for _, part := range parts {
		if got != code || !strings.Contains(out+errOut, part) {
			t.Fatalf("%v exits with %d, want %d and %q:\n%s%s", args, got, code, part, out, errOut)
		}
	}
	return out
}

func TestLabShowsTheCallThatLostARecordAndSavesItsRun(t *testing.T) {
	dir := t.TempDir()
	rule, saved := filepath.Join(dir, "rule.py"), filepath.Join(dir, "run.txt")
	starter := wantOutput(t, []string{"lab", "commit", "--starter"}, 0, "def commit(")
	if err := os.WriteFile(rule, []byte("\ufeff"+starter), 0o644); err != nil {
		t.Fatal(err)
	}
	wantOutput(t, []string{"lab", "1", rule, "--out", saved}, 1, "unsafe: the record orders-0@",
		"The run has 1 fault. The leader is cut off", "n1 called commit with", "in_isr=True",
		"line 3: return leader.end_offset")
	wantOutput(t, []string{"replay", "--quiet", saved}, 1, "P1 broken", "n1 called commit(leader=")
	wantOutput(t, []string{"explain", saved}, 1, "became-leader")
	wantOutput(t, []string{"serve", saved}, 2, "a rule cannot be combined")

	link := wantOutput(t, []string{"lab", "1", rule, "--links"}, 1, "web UI: lockstep.html#s=")
	link = strings.TrimSpace(link[strings.Index(link, "lockstep.html"):])
	wantOutput(t, []string{"lab", link, "--json"}, 1, `"outcome": "unsafe"`, `"line": 3`)
	wantOutput(t, []string{"lab", "2", link}, 2, "the link answers lab 1-commit")
}

func TestLabPassesARightRuleAndNamesBadArguments(t *testing.T) {
	const right = "../../internal/lab/testdata/2-elect/right-first.star"
	wantOutput(t, []string{"lab", "2", right, "--seeds", "2"}, 0, "passed: safe and live in")
	wantOutput(t, []string{"lab"}, 0, "5-cap")
	wantOutput(t, []string{"lab", "4"}, 0, "Who gets a vote?", "candidate.last_epoch", "def vote(")
	wantOutput(t, []string{"lab", "9"}, 2, `"9" is neither a lab nor a link`)
	wantOutput(t, []string{"lab", "1", "missing.py"}, 2, "missing.py")
	wantOutput(t, []string{"lab", "1", right}, 1, "elect is the rule of another lab")
}

func TestClassOfTheOpenLabGetsItsPicture(t *testing.T) {
	dir := t.TempDir()
	names, out := filepath.Join(dir, "names.txt"), filepath.Join(dir, "class")
	code, err := os.ReadFile("../../internal/lab/testdata/5-cap/right-consistent.star")
	if err != nil || os.WriteFile(names, []byte("Ada\n=Bob\n"), 0o644) != nil {
		t.Fatal(err)
	}
	wantOutput(t, []string{"class", "new", "--lab", "5", "--students", names, "--out", out}, 0, "#s=")
	if err := os.WriteFile(filepath.Join(out, "bob.py"), code, 0o644); err != nil {
		t.Fatal(err)
	}
	wantOutput(t, []string{"class", "grade", out, "--csv"}, 0,
		"seed,available %,lost,without service s\n", "'=Bob,passed,", "class.svg shows")
	svg, err := os.ReadFile(filepath.Join(out, "class.svg"))
	if err != nil || !strings.Contains(string(svg), ">0 lost, ") {
		t.Errorf("%v\n%s", err, svg)
	}
}
