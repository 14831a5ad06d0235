package mutant

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/probe"
	"github.com/lockstep/lockstep/sim/internal/schemata"
)

// The test program plays a simulator in which seed 5 fails with the mutant and without it, seed 9 with it, and seed 40, if a
// checker is named, by that one.
func TestMain(m *testing.M) {
	if os.Getenv("LOCKSTEP_FAKE") == "" {
		os.Exit(m.Run())
	}
	os.Exit(fake(os.Args[1], os.Args[2:]))
}

func fake(verb string, args []string) (code int) {
	number := func(flag string) int {
		n, _ := strconv.Atoi(args[slices.Index(args, flag)+1])
		return n
	}
	switch verb {
	case "fuzz":
		from := number("--seed-from")
		if code, handled := fakeRareBug(from, number("--seeds"), args); handled {
			return code
		}
		for _, f := range []struct {
			seed    int
			checker string
		}{{5, "I1"}, {9, "I1"}, {40, os.Getenv("LOCKSTEP_FAKE_LATE")}} {
			if f.checker != "" && f.seed >= from && f.seed < from+number("--seeds") {
				fmt.Printf(`{"failures":[{"seed":%d,"promise":"P1","checker":%q,"reason":"gone"}]}`, f.seed, f.checker)
				return 1
			}
		}
		fmt.Print(`{"failures":null}`)
	case "shrink":
		fakeShrink()
	case "replay":
		if !slices.Contains(args, "--seed") {
			return fakeReplay(args[0])
		}
		if number("--seed") == 5 {
			return 1
		}
	}
	return 0
}

// fakeRareBug plays a bug that only seed 23 shows: with --share, or by ending the process.
func fakeRareBug(from, seeds int, args []string) (code int, handled bool) {
	kind := os.Getenv("LOCKSTEP_FAKE_RARE")
	reached := from <= 23 && 23 < from+seeds && os.Getenv(schemata.Variable) == "M99"
	switch {
	case kind == "":
		return 0, false
	case reached && kind == "crash":
		fmt.Fprintln(os.Stderr, "fatal error: stack overflow")
		return 2, true
	case reached && kind == "hang":
		for seed := from; seed < 23; seed++ {
			_ = probe.EndSeed(uint64(seed))
		}
		for os.Getppid() > 1 {
		}
	case reached && slices.Contains(args, "--share"):
		fmt.Print(`{"failures":[{"seed":23,"checker":"I1"}]}`)
		return 1, true
	}
	fmt.Print(`{}`)
	return 0, true
}

func TestDefaultSeedsIgnoreTheHeader(t *testing.T) {
	h := newHunt(t, "I1")
	h.DefaultSeeds, h.mutant.Share = true, true
	if err := h.run(t.Context(), ""); err != nil || !h.report.ByDefault || h.report.Flags != "" {
		t.Errorf("%+v, %v", h.report, err)
	}
}

func TestHeaderIsTriedAfterDefaultSeedsMiss(t *testing.T) {
	t.Setenv("LOCKSTEP_FAKE_RARE", "share")
	h := newHunt(t, "I1")
	h.DefaultSeeds, h.mutant.Share = true, true
	err := h.run(t.Context(), "")
	if r := h.report; err != nil || !r.Found || r.ByDefault || r.MissedSeeds != 100 ||
		r.Seeds != 23 || r.outcome() != "with --share" {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestSeedThatEndsTheProcessFindsAMutant(t *testing.T) {
	t.Setenv("LOCKSTEP_FAKE_RARE", "crash")
	h := newHunt(t)
	h.mutant.outside = true
	err := h.run(t.Context(), "")
	if r := h.report; err != nil || r.Seed != 23 || r.Checker != crash || !r.Expected ||
		r.Reason != "the simulator crashed: fatal error: stack overflow" {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestSeedThatHangsFindsAMutant(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux limits a mutant's CPU time")
	}
	t.Setenv("LOCKSTEP_FAKE_RARE", "hang")
	defer func(usual time.Duration) { hangTime = usual }(hangTime)
	hangTime = 2 * time.Second
	h := newHunt(t)
	h.mutant.outside, h.log = true, filepath.Join(h.dir, "probes")
	err := h.run(t.Context(), "")
	if r := h.report; err != nil || r.Seed != 23 || r.Reason != errHung.Error() {
		t.Errorf("%+v, %v", r, err)
	}
}

func newHunt(t *testing.T, checkers ...string) *hunt {
	t.Helper()
	t.Setenv("LOCKSTEP_FAKE", "1")
	o := Hunt{Budget: 10 * time.Second, From: 1, Seeds: 100, Shrink: true, Clean: os.Args[0]}
	return &hunt{Hunt: o, mutant: &Mutant{Checkers: checkers}, program: simulator{path: os.Args[0], active: "M99"},
		report: &Report{}, dir: t.TempDir()}
}

func TestSeedThatFailsWithoutTheMutantDoesNotCount(t *testing.T) {
	h := newHunt(t, "I1")
	if err := h.run(context.Background(), ""); err != nil {
		t.Fatal(err)
	}
	r := h.report
	if !r.Found || r.Seed != 9 || r.Seeds != 9 || !r.Expected || !slices.Equal(r.Dirty, []uint64{5}) {
		t.Errorf("%+v", r)
	}
	if r.Faults == nil || *r.Faults != 2 || r.Operations == nil || *r.Operations != 7 {
		t.Errorf("shrunk to %v faults and %v operations", r.Faults, r.Operations)
	}
}

func TestSeedsHaveTheFaultsThatTheMutantNeeds(t *testing.T) {
	h := newHunt(t, "I1")
	if args := h.with("fuzz"); !slices.Equal(args, []string{"fuzz"}) {
		t.Errorf("%q", args)
	}
	h.mutant.With, h.mutant.Run = "missing-volume", "streams"
	if args := h.with("fuzz"); !slices.Equal(args, []string{"fuzz", "--streams", "--with", "missing-volume"}) {
		t.Errorf("%q", args)
	}
}

func TestCheckerThatWasNotExpectedIsToldApart(t *testing.T) {
	h := newHunt(t, "I2")
	if err := h.run(context.Background(), ""); err != nil || h.report.Expected || h.report.noticed() != "(I1)" || h.report.Seeds != 9 {
		t.Errorf("%+v, %v", h.report, err)
	}
}

func TestCheckerThatIsToNoticeIsWaitedFor(t *testing.T) {
	h := newHunt(t, "I2")
	t.Setenv("LOCKSTEP_FAKE_LATE", "I2")
	if err := h.run(context.Background(), ""); err != nil || !h.report.Expected || h.report.Seed != 40 {
		t.Errorf("%+v, %v", h.report, err)
	}
}

func TestHuntEndsWithItsSeeds(t *testing.T) {
	h := newHunt(t, "I1")
	h.Seeds = 4
	if err := h.run(context.Background(), ""); err != nil || h.report.Found || h.report.Seeds != 4 || h.report.outcome() != "no" {
		t.Errorf("%+v, %v", h.report, err)
	}
}

func TestOnlyTiersAAndBMustBeFound(t *testing.T) {
	reports := []*Report{{ID: "M1", Tier: TierA}, {ID: "M2", Tier: TierB, Found: true}, {ID: "M3", Tier: TierC}, {ID: "M4", Tier: TierC, Error: "does not build"}}
	if missed := Missed(reports); !slices.Equal(missed, []string{"M1", "M4"}) {
		t.Errorf("%q", missed)
	}
}
