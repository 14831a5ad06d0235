package mutant

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// guardedMain is a simulator in which an assertion sees a wrong sum first. A checker sees only 5.
const guardedMain = `package main

import (
	"fmt"
	"os"

	"github.com/lockstep/lockstep/core/invariant"
)

func sum() int {
	return 2 + 2
}

func fail(checker string) {
	fmt.Printf("{%q:[{%q:%q}],", "violations", "checker", checker)
	fmt.Printf("%q:[{%q:1,%q:%q}]}", "failures", "seed", "checker", checker)
	os.Exit(1)
}

func main() {
	if sum() == 7 {
		panic("seven")
	}
	defer func() {
		if recover() != nil {
			fail("invariant")
		}
	}()
	invariant.Check(sum() == 4, "wrong sum")
	if sum() == 5 {
		fail("I1")
	}
}
`

// guardedSuite returns a tree with guardedMain and one mutant, which adds a number to the sum.
func guardedSuite(t *testing.T, added, checkers string) (w *Workshop, m *Mutant, clean string) {
	t.Helper()
	root := smallTree(t, guardedMain)
	for _, dir := range []string{"core/invariant", "internal/base/invariant"} {
		if err := os.CopyFS(filepath.Join(root, dir), os.DirFS("../../"+dir)); err != nil {
			t.Fatal(err)
		}
	}
	m, err := parse("M99-sum.patch", []byte(strings.NewReplacer(
		"core/sum.go", "cmd/lockstep/main.go", "+ 1", "+ "+added, "I1, H1", checkers).Replace(patch)))
	if err != nil {
		t.Fatal(err)
	}
	w = workshop(t, root)
	if err := write(w.scheduleFile(m), []byte(fakeSchedule("sum"))); err != nil {
		t.Fatal(err)
	}
	if clean, err = w.BuildShared(t.Context(), []*Mutant{m}); err != nil {
		t.Fatal(err)
	}
	return w, m, clean
}

func TestNeitherAnAssertionNorACrashHidesABlindChecker(t *testing.T) {
	for _, c := range []struct{ added, checkers, want string }{
		{"1", "I1", "I1"},
		{"2", "I1, invariant", ""},
		{"2", "invariant", assertion},
		{"3", "I1", ""},
		{"3", "crash", crash},
	} {
		w, m, clean := guardedSuite(t, c.added, c.checkers)
		r := w.Replay(t.Context(), m, clean)
		if r.Checker != c.want || (r.Problem != "") != (c.want == "") {
			t.Errorf("%+v: %+v", c, r)
		}
	}
}

func TestASearchEndsAtAnAssertion(t *testing.T) {
	w, m, clean := guardedSuite(t, "1", "I1")
	r := w.Run(t.Context(), m, Hunt{Budget: hangTime, From: 1, Seeds: 1, Clean: clean})
	if !r.Found || !r.Expected || r.FoundBy != byAssertion {
		t.Errorf("%+v", r)
	}
}

func TestABuiltMutantReachesItsChecker(t *testing.T) {
	w, m, _ := guardedSuite(t, "1", "I1")
	program := filepath.Join(t.TempDir(), "sum")
	if err := w.BuildInto(t.Context(), program, m); err != nil {
		t.Fatal(err)
	}
	if out, _ := exec.Command(program).Output(); !strings.Contains(string(out), "I1") {
		t.Errorf("the program printed %s", out)
	}
}
