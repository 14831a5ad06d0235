package mutant

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/internal/schemata"
)

var compared = flag.String("compare", "",
	"mutants whose separate builds are compared with the shared build, with commas between them")

func workshop(t *testing.T, dir string) *Workshop {
	t.Helper()
	w, err := NewWorkshop(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return w
}

func outputOf(t *testing.T, s simulator, args ...string) []byte {
	t.Helper()
	out, _, err := new(hunt).exec(t.Context(), s, time.Minute, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func digestOf(t *testing.T, s simulator) string {
	t.Helper()
	out := outputOf(t, s, "fuzz", "--json", "--no-canary", "--workers", "1", "--seeds", "20")
	var summary struct{ Digest string }
	if err := json.Unmarshal(out, &summary); err != nil || summary.Digest == "" {
		t.Fatalf("no digest in %.200s: %v", out, err)
	}
	return summary.Digest
}

func TestSharedBuildOfTheSuiteRunsLikeSeparateBuilds(t *testing.T) {
	if *compared == "" {
		t.Skip("builds the core several times: make mutants-test runs it with -compare")
	}
	w, all := workshop(t, "."), bank(t)
	shared, err := w.BuildShared(t.Context(), all)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(*w.shared); n < len(all)*9/10 {
		t.Fatalf("the shared build has only %d of %d mutants", n, len(all))
	}
	separate := func(name string, mutants ...*Mutant) string {
		program, err := w.Build(t.Context(), name, mutants...)
		if err != nil {
			t.Fatal(err)
		}
		return digestOf(t, simulator{path: program})
	}
	clean := separate("clean")
	if got := digestOf(t, simulator{path: shared}); got != clean {
		t.Errorf("without a mutant: digest %s, but %s in the unchanged tree", got, clean)
	}
	for id, want := range map[string]string{
		"M01": schemata.Variable + "=M01 '" + shared + "' replay --seed 1", "M0": "this program has only",
	} {
		replay := exec.Command(shared, "replay", "--seed", "1", "--quiet")
		replay.Env = append(os.Environ(), schemata.Variable+"="+id)
		if out, _ := replay.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("%s: the output lacks %q:\n%s", id, want, out)
		}
	}
	chosen, err := Select(all, strings.Split(*compared, ","), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range chosen {
		got, want := digestOf(t, simulator{path: shared, active: m.ID}), separate(m.ID, m)
		if got != want || got == clean {
			t.Errorf("%s: digest %s, in its own build %s, without it %s", m.ID, got, want, clean)
		}
	}
}

func TestSelectionsOfTheSuiteHaveTheSameBuild(t *testing.T) {
	w, all := &Workshop{Root: "../.."}, bank(t)
	built := w.withSuite(all[1:2])
	if len(built) != len(all) || built[1] != all[1] {
		t.Errorf("%d of %d mutants, or not the chosen one", len(built), len(all))
	}
	changed := &Mutant{ID: all[0].ID, outside: true}
	if built := w.withSuite([]*Mutant{all[1], changed}); len(built) != 2 {
		t.Errorf("a patch file shares its build with %d mutants", len(built)-1)
	}
}

const tinyMain = `package main
const two = 2
func main() { println(1 / (two - sum())) }
func sum() int { return 1 }
`

func TestMutantsThatCannotShareABuildDoNotStopTheOthers(t *testing.T) {
	root := smallTree(t, tinyMain)
	change := func(id string, line int, old, new string) *Mutant {
		before := strings.Split(tinyMain, "\n")[line-1]
		m, err := parseOutside(id, fmt.Appendf(nil,
			"--- a/%[1]s\n+++ b/%[1]s\n@@ -%[2]d +%[2]d @@\n-%s\n+%s\n",
			"cmd/lockstep/main.go", line, before, strings.Replace(before, old, new, 1)))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	body, constant := change("body", 4, "1", "2"), change("constant", 2, "2", "1")
	broken := change("broken", 4, "1", "undeclared")
	w := workshop(t, root)
	clean, err := w.BuildShared(t.Context(), []*Mutant{body, broken, constant})
	if err != nil {
		t.Fatal(err)
	}
	hunt := Hunt{Budget: time.Minute, From: 1, Seeds: 1, Clean: clean}
	if r := w.Run(t.Context(), body, hunt); !r.Found || r.OwnBuild {
		t.Errorf("%+v", r)
	}
	if r := w.Run(t.Context(), constant, hunt); !r.Found || !r.OwnBuild {
		t.Errorf("%+v", r)
	}
	if r := w.Run(t.Context(), broken, hunt); !strings.Contains(r.Error, "undefined: undeclared") {
		t.Errorf("%+v", r)
	}
}
