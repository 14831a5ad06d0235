package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/lab"
	"github.com/lockstep/lockstep/lesson"
	"github.com/lockstep/lockstep/lesson/class"
	"github.com/lockstep/lockstep/sim/schedule"
)

// TestMain is also the main of the processes that class grade starts. It prints a line of its own
// first, as a custom main may. As "replay" it is a program whose run never ends.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "class" {
		fmt.Println(`{"program": "custom"}`)
		lesson.DefaultLimit.Memory = 96 << 20 // is reached sooner
		Main()
	}
	if len(os.Args) > 1 && os.Args[1] == "replay" {
		Main(neverReturns)
	}
	os.Unsetenv("COLUMNS") // wrapped output would not match
	m.Run()
}

// gradeLab grades files, by their names, in a class of lab 1. Ada has the task 7.
func gradeLab(t *testing.T, limit string, files map[string]string) (marks []class.Mark) {
	t.Helper()
	dir := t.TempDir()
	names := filepath.Join(t.TempDir(), "names")
	if err := os.WriteFile(names, []byte("Ada\nBob\nCy\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	args := []string{"class", "new", "--lab=1", "--seed=7", "--students", names, "--out", dir}
	wantOutput(t, args, exitOK, "Ada")
	for name, text := range files { // order: each alone
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	out := wantOutput(t, []string{"class", "grade", dir, "--json", "--limit", limit}, exitOK, "Cy")
	if err := json.Unmarshal([]byte(out), &marks); err != nil || len(marks) != 3 {
		t.Fatalf("%v: %s", err, out)
	}
	return marks
}

// costly is a rule that evaluates an expression. The interpreter counts no step for a method that
// max or sorted calls as its key.
func costly(expression string) string {
	return "def commit(leader, followers, min_isr):\n  return len(" + expression + ")\n"
}

func TestAnswerThatExhaustsMemoryHarmsNoOther(t *testing.T) {
	greedy, commit := costly("sorted([()] * 4000, key=set(range(4000)).union)"), lab.Find("1")
	wrong := commit.Starter + "    pass\n"
	marks := gradeLab(t, "0", map[string]string{
		"-answer.txt": commit.Begin(7, greedy).Link(), "bob.py": wrong, "cy.py": wrong,
	})
	if m := marks[0]; m.Outcome != class.Invalid || m.File != "-answer.txt" ||
		!strings.Contains(m.Why, "stopped at the memory limit") {
		t.Errorf("%+v", m)
	}
	if m := marks[1]; !strings.HasPrefix(m.Why, "unsafe: ") || m.Note != "same answer as Cy" {
		t.Errorf("%+v", m)
	}
}

func TestTimeLimitCoversOneStepOfARuleAndTheReadingOfLinks(t *testing.T) {
	var links strings.Builder
	for seed := range 1000 {
		links.WriteString(schedule.LinkOf(fmt.Sprintf("seed %d\nfor 1s\n", seed)) + ".\n")
	}
	marks := gradeLab(t, "100ms", map[string]string{
		"ada.py":  costly("max([()] * 4000, key=set([i << 32 for i in range(2000)]).union)"),
		"bob.txt": links.String(),
	})
	for _, m := range marks[:2] {
		if m.Outcome != class.Invalid || !strings.HasSuffix(m.Why, "at the time limit of 100ms") {
			t.Errorf("%+v", m)
		}
	}
}
