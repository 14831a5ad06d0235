package mutant

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// smallSimulator fails in a seed for which divide divides by zero. Only the kind "odd" has odd
// numbers.
const smallSimulator = `package main

import (
	"fmt"
	"os"
	"strconv"

	"github.com/lockstep/lockstep/internal/base/probe"
)

func divide(n int) int {
	if n%2 == 1 {
		return 100 / n
	}
	if n < 0 {
		return 0
	}
	return 1
}

func flag(name string) string {
	for i, arg := range os.Args {
		if arg == name {
			return os.Args[i+1]
		}
	}
	return ""
}

func main() {
	from, _ := strconv.Atoi(flag("--seed-from"))
	seeds, _ := strconv.Atoi(flag("--seeds"))
	if os.Args[1] == "replay" && flag("--schedule") != "" {
		fmt.Print(flag("--seed"))
		return
	}
	if text, err := os.ReadFile(os.Args[2]); err == nil {
		n, _ := strconv.Atoi(string(text))
		divide(n)
	}
	for seed := from; seed < from+seeds && seed < from+100; seed++ {
		if flag("--kind") == "even" {
			divide(2 * seed)
		} else {
			divide(seed)
		}
		probe.EndSeed(uint64(seed))
	}
	fmt.Print("{}")
}
`

// smallTree returns a source tree with the real probe package, and main as its simulator.
func smallTree(t *testing.T, main string) string {
	t.Helper()
	const probeFile = "internal/base/probe/probe.go"
	probe, err := os.ReadFile("../../" + probeFile)
	if err != nil {
		t.Fatal(err)
	}
	root := plant(t, "go.mod", "module "+modulePath+"\ngo 1.26\n")
	for name, text := range map[string]string{"cmd/lockstep/main.go": main, probeFile: string(probe),
		"core/c.go": "package core", "sim/s.go": "package sim"} {
		if err := write(filepath.Join(root, name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// runShell runs a command line, and returns its output and whether it failed.
func runShell(line string) (string, bool) {
	out, err := exec.Command("sh", "-c", line).CombinedOutput()
	return string(out), err != nil
}

func TestKeptFilesReplaceOnlyEarlierOnes(t *testing.T) {
	dir := plant(t, "bug.txt", "mine")
	own := filepath.Join(dir, "bug.txt")
	for range 2 {
		_, schedule, err := keepFiles(dir, "bug", own, []byte("found"))
		if text, _ := os.ReadFile(own); err != nil || string(text) != "mine" ||
			filepath.Base(schedule) != "bug-2.txt" {
			t.Errorf("%v: wrote %s, and bug.txt has %q", err, schedule, text)
		}
	}
}

func TestHuntEndsWithAReproductionOrWithTheSeedsThatRanTheChange(t *testing.T) {
	change := func(id string, line int, text string) *Mutant {
		m, err := parseOutside(id, fmt.Appendf(nil, "--- a/%[1]s\n+++ b/%[1]s\n@@ -%[2]d +%[2]d @@\n-%s\n+%s\n",
			"cmd/lockstep/main.go", line, strings.Split(smallSimulator, "\n")[line-1], text))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	found, harmless := change("it's found", 13, "return 100 / (n - 7)"), change("harmless", 13, "return 5")
	unreached := change("unreached", 16, "return 1 / (n - n)")
	w := workshop(t, smallTree(t, smallSimulator))
	w.Keep = t.TempDir()
	clean, err := w.BuildShared(t.Context(), []*Mutant{found, harmless, unreached})
	if err != nil {
		t.Fatal(err)
	}
	hunt := Hunt{Budget: time.Minute, From: 1, Seeds: 20, Clean: clean}
	for m, want := range map[*Mutant]uint64{harmless: 10, unreached: 0} {
		r := w.Run(t.Context(), m, hunt)
		if r.Reach == nil || r.Reach.Seeds != 20 || r.Reach.Reaching != want || r.Reach.Lines[0].Seeds != want {
			t.Errorf("%+v: %+v", r, r.Reach)
		}
	}
	r := w.Run(t.Context(), found, hunt)
	w.Close()
	if out, failed := runShell(r.Repro); r.Seed != 7 || !failed || !strings.Contains(out, "divide by zero") {
		t.Errorf("%+v: %s", r, out)
	}
}
