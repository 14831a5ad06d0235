package mutant

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const testedCore = `package core
const two = 2
func sum() int { return two + 2 }
func untested() int { return 1 }
`

const coreTests = `package core
import ("bytes"; "os"; "testing")
func TestBroken(t *testing.T) { t.Fail() }
func TestFlaky(t *testing.T) {
	if os.Mkdir("ran", 0o700) == nil { t.Fail() }
}
func TestLint(t *testing.T) {
	if text, _ := os.ReadFile("c.go"); !bytes.Contains(text, []byte("return 1")) { t.Fail() }
}
func TestSum(t *testing.T) {
	if _, err := os.Stat("c.go"); err != nil || sum() != 4 { t.Fail() }
}
`

func TestAUnitTestFindsAMutantIfItFailsOnlyWithIt(t *testing.T) {
	root := smallTree(t, smallSimulator)
	for name, text := range map[string]string{"c.go": testedCore, "c_test.go": coreTests} {
		if err := write(filepath.Join(root, "core", name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	change := func(id string, line int, old, new string) *Mutant {
		before := strings.Split(testedCore, "\n")[line-1]
		m, err := parseOutside(id, fmt.Appendf(nil,
			"--- a/core/c.go\n+++ b/core/c.go\n@@ -%[1]d +%[1]d @@\n-%s\n+%s\n",
			line, before, strings.Replace(before, old, new, 1)))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	missed := []*Mutant{change("untested", 4, "1", "2"), change("signature", 3, "()", "(int)")}
	found := []*Mutant{change("body", 3, "+", "-"), change("constant", 2, "2", "3"),
		change("crash", 3, "return two + 2", "panic(1)")}
	all, w := append(missed, found...), workshop(t, root)
	w.Keep = t.TempDir()
	clean, err := w.BuildShared(t.Context(), all)
	if err != nil {
		t.Fatal(err)
	}
	hunt := Hunt{Budget: time.Minute, From: 1, Seeds: 20, Shrink: true, Clean: clean}
	var reports []*Report
	for i, m := range all {
		r := w.Run(t.Context(), m, hunt)
		if r.Error != "" || r.Found != (i >= len(missed)) || r.Found != (r.Test == "core.TestSum") {
			t.Errorf("%+v", r)
		}
		reports = append(reports, r)
	}
	const want = "3 of 5 found; first by a checker or crash 0, an assertion 0, a unit test 3"
	if got := Summarize(reports).String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	hunt.NoUnitTests = true
	if r := w.Run(t.Context(), found[0], hunt); r.Found {
		t.Errorf("%+v", r)
	}
}

func TestSeedsContinueAfterTheUnitTests(t *testing.T) {
	t.Setenv("LOCKSTEP_FAKE_RARE", "share")
	h := newHunt(t, "I1")
	h.Shrink, h.mutant.Share = false, true
	h.used = h.Budget/10 - 1 // leaves time for one batch
	var before uint64
	h.unitTests = func() error {
		before = h.report.Seeds
		return nil
	}
	err := h.run(t.Context(), "")
	if r := h.report; err != nil || before != 16 || r.Seeds != 23 || r.FoundBy != bySeeds {
		t.Errorf("%d seeds before the tests: %+v, %v", before, r, err)
	}
}
