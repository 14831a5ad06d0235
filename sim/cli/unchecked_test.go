package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/internal/judge"
)

const (
	needsWaiver = "../testdata/excuses/acks-0.txt"
	isCutShort  = "../testdata/excuses/metadata-forked.txt"
)

// withLines returns a copy of a schedule's file with more lines.
func withLines(t *testing.T, file, lines string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "schedule.txt")
	if err := os.WriteFile(name, append(text, lines...), 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

// expectOutput runs a command, and looks for phrases in its output, wherever the lines break.
func expectOutput(t *testing.T, command []string, code int, phrases ...string) string {
	t.Helper()
	got, out, stderr := call(command...)
	if got != code {
		t.Errorf("%v: exit code %d, want %d\n%s%s", command, got, code, out, stderr)
	}
	for _, want := range phrases {
		if !strings.Contains(strings.Join(strings.Fields(out+stderr), " "), want) {
			t.Errorf("%v: no %q in\n%s%s", command, want, out, stderr)
		}
	}
	return out
}

func TestReplayNamesTheHarmBehindAWaiver(t *testing.T) {
	const file = "../testdata/excuses/file-damaged.txt"
	const harm = "harm behind file-damaged: corrupt or missing file on node 1, t0-0/"
	expectOutput(t, []string{"replay", "--quiet", file}, 0, harm)
	expectOutput(t, []string{"replay", "--quiet", "--strict", "file-damaged", file}, 1, harm)
}

func TestReplaySaysWhatItDidNotCheck(t *testing.T) {
	t.Setenv("COLUMNS", "80")
	command := []string{"replay", "--quiet", needsWaiver}
	checkWidth(t, 80, command, expectOutput(t, command, 0,
		"passed not checked: - acks-0 (", "checkers compared nothing"))
	command = []string{"replay", "--quiet", isCutShort}
	checkWidth(t, 80, command, expectOutput(t, command, 3,
		"inconclusive: the run was cut short", "- the rest of the run from "))

	var end outcome
	out := expectOutput(t, []string{"replay", "--quiet", "--json", needsWaiver}, 0)
	if err := json.Unmarshal([]byte(out), &end); err != nil {
		t.Fatal(err)
	}
	has := func(is func(judge.Gap) bool) bool { return slices.ContainsFunc(end.Unchecked, is) }
	if !has(func(g judge.Gap) bool { return g.Waiver == "acks-0" && g.Times > 0 }) ||
		!has(func(g judge.Gap) bool {
			return g.What == idleCheckers && slices.Contains(g.Checkers, "I39")
		}) {
		t.Errorf("unchecked: %+v", end.Unchecked)
	}
}

func TestVerifyHasTheGapsOfReplayInItsJSON(t *testing.T) {
	file := withLines(t, needsWaiver, "outcome passed\n")
	var gaps [2]struct{ Unchecked []judge.Gap }
	for i, command := range [][]string{{"replay", "--quiet"}, {"verify"}} {
		out := expectOutput(t, append(command, "--json", file), 0)
		if err := json.Unmarshal([]byte(out), &gaps[i]); err != nil {
			t.Fatal(err)
		}
	}
	if len(gaps[0].Unchecked) == 0 || !reflect.DeepEqual(gaps[0], gaps[1]) {
		t.Errorf("replay has %+v, verify has %+v", gaps[0], gaps[1])
	}
}

func TestNoCommandTakesARunThatWasCutShortForAPass(t *testing.T) {
	const reason = "the run was cut short: a majority of the voters"
	html := filepath.Join(t.TempDir(), "run.html")
	expectOutput(t, []string{"explain", isCutShort}, 3, reason)
	expectOutput(t, []string{"shrink", isCutShort}, 3, reason)
	expectOutput(t, []string{"report", "--out", html, isCutShort}, 3, reason)
	expectOutput(t, []string{"verify", withLines(t, isCutShort, "outcome passed\n")}, 1, reason)
	expectOutput(t, []string{"verify", "--bisect", withLines(t, isCutShort, "outcome P1\n")},
		exitUntestable, reason)
}

func TestViolationsNameTheirCheckerInWords(t *testing.T) {
	const title = "committed records stay in every later leader's log"
	file := withLines(t, needsWaiver, "strict acks-0\n")
	for _, command := range [][]string{
		{"replay", "--quiet", file}, {"explain", "--points", "0", file},
		{"shrink", "--budget", "100ms", file},
	} {
		expectOutput(t, command, 1, "checker: "+title+" (I1)")
		expectOutput(t, append(command, "--json"), 1, title)
	}
}

func TestEveryWaiverIsListedAndAMisspeltOneGetsAHint(t *testing.T) {
	var rows []waiverRow
	out := expectOutput(t, []string{"promises", "--excuses", "--json"}, 0)
	if err := json.Unmarshal([]byte(out), &rows); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, w := range judge.Waivers() {
		names = append(names, w.String()+" (")
		if !slices.ContainsFunc(rows, func(r waiverRow) bool { return r.Name == w.String() }) {
			t.Errorf("the JSON lacks %s", w)
		}
	}
	expectOutput(t, []string{"promises", "--excuses"}, 0, names...)
	expectOutput(t, []string{"fuzz", "--strict", "acks-0,acks"}, exitUsage,
		`no excuse or exemption "acks" (similar: acks-0, acks-1); see lockstep promises --excuses`)
}

func TestStrictAppliesToAScheduleFile(t *testing.T) {
	expectOutput(t, []string{"replay", "--quiet", "--strict", "acks-0", needsWaiver}, 1,
		"P1 broken", "--strict acks-0")
}

func TestAFaultThatNeverBeginsIsNamedBesideOneThatDoes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "two.txt")
	text := "for 2s\nsettle 30s\ncluster brokers=3\ntopic name=t0 partitions=1 rf=3 min.isr=2\n" +
		"fault kind=kill at=500ms for=500ms target=n2\n" +
		"fault kind=pause on=appended/never for=1s target=n1\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, []string{"replay", file, "--quiet", "--node", "n1"}, exitOK,
		"1× pause, because they never began")
}

func TestAMistypedTierIsAnError(t *testing.T) {
	var out strings.Builder
	p := &program{out: &out, err: &out, ctx: t.Context()}
	code := p.main([]string{"mutants", "--tier", "Z"})
	if code == exitOK || !strings.Contains(out.String(), "the tiers are") {
		t.Errorf("exit code %d: %s", code, &out)
	}
}
