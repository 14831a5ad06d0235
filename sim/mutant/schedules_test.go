package mutant

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/schemata"
)

// fakeSchedule is a schedule whose scenario tells fakeReplay when it fails.
func fakeSchedule(scenario string) string {
	return "scenario " + scenario + "\nseed 1\nfor 1s\ncluster brokers=3\n" +
		"topic name=t0 partitions=1 rf=3 min.isr=2\n"
}

func fakeReplay(file string) (code int) {
	s, err := readSchedule(file)
	if err != nil {
		return 2
	}
	hasMutant := os.Getenv(schemata.Variable) != ""
	if s.Scenario == "idle" && !hasMutant {
		return sim.Inconclusive.ExitCode()
	}
	if map[string]bool{
		"robust": hasMutant, "fragile": hasMutant && s.Seed == 1, "moved": hasMutant && s.Seed%7 == 0,
		"unsound": true, "idle": true,
	}[s.Scenario] {
		fmt.Print(`{"reason":"lost","violations":[{"promise":"P1","checker":"I1"}]}`)
		return 1
	}
	return 0
}

func fakeShrink() {
	_ = json.NewEncoder(os.Stdout).Encode(map[string]any{
		"faults": 2, "operations": 7, "otherSeedsFailing": 5,
		"schedule": fakeSchedule(cmp.Or(os.Getenv("LOCKSTEP_FAKE_SHRUNK"), "robust")),
	})
}

func TestReplayNeedsAFailureThatTheMutantCauses(t *testing.T) {
	for scenario, problem := range map[string]string{
		"fragile": "", "moved": "", "blind": "passes with the mutant", "unsound": "without the mutant",
	} {
		s, err := sim.ParseSchedule(fakeSchedule(scenario))
		if err != nil {
			t.Fatal(err)
		}
		var r Replayed
		err = newHunt(t).replay(t.Context(), s, &r)
		if (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) ||
			err == nil && (r.Checker != "I1" || (r.Runs > 1) != (scenario == "moved")) {
			t.Errorf("%s: %+v, %v", scenario, r, err)
		}
	}
}

func TestAShrunkScheduleThatFailsWithoutTheMutantIsNotRobust(t *testing.T) {
	t.Setenv("LOCKSTEP_FAKE_SHRUNK", "unsound")
	h := newHunt(t, "I1")
	if err := h.run(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	if s := Summarize([]*Report{h.report}); s.Rated != 1 || s.Robust != 0 || h.shrunk != "" ||
		len(h.report.Unsound) != 1 {
		t.Errorf("%s: %+v", s, h.report)
	}
}

func TestStoreFailsIfItHasNoScheduleForAMutantThatWasFound(t *testing.T) {
	t.Setenv("LOCKSTEP_FAKE_SHRUNK", "unsound")
	h := newHunt(t, "I1")
	h.report.Found, h.report.Seed = true, 9
	err := h.store(t.Context(), filepath.Join(t.TempDir(), "M99.txt"))
	if r := h.report; err == nil || r.Stored || isRobust(*r.OtherSeedsFailing) {
		t.Errorf("%v: %+v", err, r)
	}
}

func TestStoreReplacesOnlyByABetterSchedule(t *testing.T) {
	for _, c := range []struct {
		stored, shrunk, want string
		isShrunk             bool
	}{
		{"", "robust", "robust", true},
		{"blind", "fragile", "fragile", true},
		{"fragile", "robust", "robust", true},
		{"fragile", "unsound", "fragile", false},
		{"fragile", "idle", "fragile", false},
		{"idle", "fragile", "fragile", true},
		{"", "idle", "idle", true},
		{"robust", "fragile", "robust", false},
	} {
		t.Setenv("LOCKSTEP_FAKE_SHRUNK", c.shrunk)
		h, file := newHunt(t, "I1"), filepath.Join(t.TempDir(), "M99.txt")
		h.report.Found, h.report.Seed = true, 9
		if c.stored != "" {
			if err := write(file, []byte(fakeSchedule(c.stored))); err != nil {
				t.Fatal(err)
			}
		}
		if err := h.store(t.Context(), file); err != nil {
			t.Fatal(err)
		}
		s, err := readSchedule(file)
		if r := h.report; err != nil || s.Scenario != c.want || !r.Stored ||
			(r.Faults != nil) != c.isShrunk || isRobust(*r.OtherSeedsFailing) == (c.want == "fragile") ||
			(len(r.Unsound) > 0) != (c.shrunk == "unsound") {
			t.Errorf("%+v: %v, %+v\n%s", c, err, r, s)
		}
	}
}

// make mutants-replay fails for such a mutant too, but takes minutes.
func TestEveryMutantHasASchedule(t *testing.T) {
	w := &Workshop{Root: "../.."}
	for _, m := range bank(t) {
		if m.Tier != Equivalent && w.Schedule(m) == "" {
			t.Errorf("%s has no schedule: run lockstep mutants --store %[1]s, or write one", m.ID)
		}
	}
}

// A mutant with a build of its own makes mutants-replay compile the simulator once more. A new
// name in the core can cause that, if the patch adds the same name.
func TestEveryMutantSharesTheBuild(t *testing.T) {
	w, all := &Workshop{Root: "../.."}, bank(t)
	_, merged := w.merge(all)
	for _, m := range all {
		if !slices.Contains(merged, m) {
			t.Errorf("%s needs a build of its own: let its patch change only function bodies, and "+
				"add only unexported members whose names the package does not use", m.ID)
		}
	}
}
