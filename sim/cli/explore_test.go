package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim"
)

// losesAcks1 loses a record that only the leader has, and does not excuse that.
const losesAcks1 = `seed 1
for 2s
settle 30s
strict acks-1
window at=500ms for=200ms
cluster brokers=2 voters=1 combined=false session=600ms heartbeat=150ms
topic name=t0 partitions=1 rf=2 min.isr=1 replicas=1,2
producer acks=1 idempotent=false interval=50ms
`

func TestExploreEndsWithAScheduleThatOtherCommandsTake(t *testing.T) {
	dir := t.TempDir()
	scene, found := filepath.Join(dir, "scene.txt"), filepath.Join(dir, "found.txt")
	if err := os.WriteFile(scene, []byte(losesAcks1), 0o644); err != nil {
		t.Fatal(err)
	}
	code, out, stderr := call("explore", scene, "--out", found, "--faults", "0", "--images", "2")
	text, _ := os.ReadFile(found)
	if code != 1 || !strings.HasSuffix(out, "lockstep replay "+found+"\n") ||
		!strings.Contains(out, "completed: nothing") || !strings.Contains(string(text), "disk-change") {
		t.Fatalf("exit code %d:\n%s%s%s", code, out, stderr, text)
	}
	for _, command := range [][]string{{"replay"}, {"explain"}, {"shrink", "--smallest"}} {
		code, out, stderr := call(append(command, found)...)
		if code != 1 || !strings.Contains(out, "P1") || stderr != "" {
			t.Errorf("%v: exit code %d:\n%s%s", command, code, out, stderr)
		}
	}
}

func TestExploreStatesItsBoundAndResumes(t *testing.T) {
	t.Setenv("COLUMNS", "1000")
	command := []string{"explore", "leader-changes", "--choices", "lose-message", "--images", "0",
		"--state", filepath.Join(t.TempDir(), "state")}
	if code, out, _ := call(append(command, "--for", "1ns")...); code != 3 {
		t.Errorf("exit code %d of a search that stopped early:\n%s", code, out)
	}
	code, out, stderr := call(command...)
	const bound = "completed: every combination of up to 1 fault, for seed 1 and the choices " +
		"lose-message\n"
	if code != exitOK || !strings.Contains(out, bound) || !strings.Contains(out, "- 2 faults: ") ||
		!strings.Contains(out, "- crash points\n") || strings.Contains(out, "proof") {
		t.Fatalf("exit code %d:\n%s%s", code, out, stderr)
	}
	var e explored
	_, out, _ = call(append(command, "--json")...)
	if err := json.Unmarshal([]byte(out), &e); err != nil || e.Verdict != sim.Passed ||
		e.Completed != 1 || e.Levels[0].Passed != e.Points.Messages {
		t.Errorf("%v:\n%s", err, out)
	}
	if code, _, _ := call(append(command, "--seed", "2")...); code != exitUsage {
		t.Errorf("exit code %d with the state of another seed", code)
	}
}

func TestExploreMeasuresOutagesOfACaseThatReplayRuns(t *testing.T) {
	command := []string{"explore", "--outages", "kafka/separate/crash/n1"}
	code, out, stderr := call(command...)
	if code != exitOK || !strings.Contains(out, "only measured") || strings.Contains(out, " 0/1") ||
		!strings.Contains(out, "1 passed") {
		t.Fatalf("exit code %d:\n%s%s", code, out, stderr)
	}
	var e exploredOutages
	_, out, _ = call(append(command, "--json")...)
	if err := json.Unmarshal([]byte(out), &e); err != nil || len(e.Rows) != 1 ||
		e.Rows[0].Operations[0].Longest < e.Rows[0].Goal {
		t.Errorf("%v:\n%s", err, out)
	}
	file := filepath.Join(t.TempDir(), "case.txt")
	_, out, _ = call(append(command, "--schedule")...)
	if err := os.WriteFile(file, []byte(out), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := call("replay", file, "--json"); code != exitOK {
		t.Errorf("exit code %d of replay: %s", code, stderr)
	}
}

func TestExploreRejectsBadInput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "late.txt")
	if err := os.WriteFile(file, []byte("for 1s\nwindow at=2s\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const scene = "leader-changes"
	for want, args := range map[string][]string{ // order: each alone
		"specify one": {}, "the scenes are": {"nothing"}, "main phase": {file},
		"negative": {scene, "--faults", "-1"}, "no choice": {scene, "--choices", "clog"},
		"--workers": {scene, "--workers", "0"}, "not a state file": {scene, "--state", file},
		"needs --outages": {scene, "--way", "crash"}, "no file or scene": {"--outages", scene},
		"cannot be combined": {"--outages", "--damage"}, "no place": {"--outages", "--place", "n7"},
		"prints one case": {"--outages", "--schedule"}, "0 runs all": {"--outages", "--sample", "-1"},
		"the name of a case": {"--outages", "kafka/separate/crash/n1", "--way", "cut"},
		"MODEL/TOPOLOGY":     {"--outages", "crash/n1"},
	} {
		code, _, stderr := call(append([]string{"explore"}, args...)...)
		if code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%v: exit code %d: %s", args, code, stderr)
		}
	}
}
