package appfuzz

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// model is a test without a cluster: it sends ten Produce requests, every fault begins, and fails
// decides the outcome.
func model(fails func(faults []Step) bool) Test {
	return func(_ context.Context, t Trial) (out Outcome, _ error) {
		in := t.Observer.(*injector)
		for range 10 {
			in.activity.add(Source{kmsg.Produce, "app"})
		}
		for _, s := range in.pending {
			in.pretendHit(s)
		}
		if fails(in.injected) {
			out.Failure = "lost a record"
		}
		return out, nil
	}
}

func (in *injector) pretendHit(s Step) {
	in.injected = append(in.injected, s)
	in.receivers[s.faultLabel()] = 1
}

func has(steps []Step, kind schedule.Kind, atLeast time.Duration) bool {
	return slices.ContainsFunc(steps, func(s Step) bool {
		return s.kind() == kind.String() && s.Fault.For >= atLeast
	})
}

func testOptions(t *testing.T) Options {
	return Options{
		FirstSeed: 1, Seeds: 1000, Workers: 1, LongestFault: time.Minute, ShrinkFor: time.Hour,
		Repeats: 10, Dir: t.TempDir(),
	}
}

func mustSearch(t *testing.T, test Test, o Options, want Verdict) *Result {
	t.Helper()
	r, err := Search(t.Context(), test, o)
	if err != nil || r.Verdict != want {
		t.Fatalf("error %v, verdict %s, want %s:\n%s", err, r.Verdict, want, r)
	}
	return r
}

func TestFailureIsShrunkSavedAndReplayed(t *testing.T) {
	buggy := model(func(s []Step) bool {
		return len(s) > 0 && has(s, schedule.Kill, 10*time.Second) && has(s, schedule.Pause, 0)
	})
	o := testOptions(t)
	o.Workers = 3
	f := mustSearch(t, buggy, o, Failed).Failure
	if len(f.Faults) != 2 || f.Reproduced != (Rate{Failed: 10, Runs: 10}) || !f.IsShrunk {
		t.Fatalf("%+v", f)
	}
	var err error
	if o.Files, err = ReadDir(o.Dir); err != nil || len(o.Files) != 1 {
		t.Fatal(o.Files, err)
	}
	if s := o.Files[0].Steps; has(s, schedule.Kill, 40*time.Second) || has(s, schedule.Pause, 2*time.Second) {
		t.Errorf("faults are longer than needed: %v", s)
	}
	o.Seeds = 0
	if again := mustSearch(t, buggy, o, Failed).Failure; !again.IsRegression || again.File != f.File {
		t.Errorf("%+v", again)
	}
	fixed := model(func([]Step) bool { return false })
	if r := mustSearch(t, fixed, o, Passed); r.Replayed != 1 || r.Outdated != nil {
		t.Errorf("%+v", r)
	}
}

func TestRareFailureIsShrunkWithRetriesAndReportedAsRare(t *testing.T) {
	kills := 0
	o := testOptions(t)
	f := mustSearch(t, model(func(s []Step) bool {
		if !has(s, schedule.Kill, 0) {
			return false
		}
		kills++
		return kills%2 == 0
	}), o, Failed).Failure
	file, err := ReadFile(f.File)
	if err != nil || len(f.Faults) != 1 || f.Reproduced != (Rate{Failed: 20, Runs: 40}) || file.Runs != 5 {
		t.Errorf("%+v, %+v, %v", f, file, err)
	}
}

func TestRareFailureGetsMoreChancesInARun(t *testing.T) {
	kills := 0
	f := mustSearch(t, model(func(steps []Step) (fails bool) {
		for _, s := range steps {
			if has([]Step{s}, schedule.Kill, 0) {
				kills++
				fails = fails || kills%3 == 0
			}
		}
		return fails
	}), testOptions(t), Failed).Failure
	if len(f.Faults) != 3 || f.Reproduced != (Rate{Failed: 10, Runs: 10}) {
		t.Errorf("%+v", f)
	}
}

func TestFileOfAFailureThatStaysRareHasEnoughRuns(t *testing.T) {
	runs := 0
	r := mustSearch(t, model(func(steps []Step) bool {
		if !has(steps, schedule.Kill, 0) {
			return false
		}
		runs++
		return runs%20 == 1
	}), testOptions(t), Failed)
	// Two of 40 runs fail. By Laplace's rule 39 of 42 pass, and 41 in a row once in 20 replays.
	file, err := ReadFile(r.Failure.File)
	if err != nil || file.Runs != 41 || !strings.Contains(r.String(), "up to 41 times") {
		t.Errorf("%s%+v, %v", r, file, err)
	}
}

func TestSeedThatFailsBeforeItsFirstFaultDoesNotEndTheSearch(t *testing.T) {
	for want, hasBug := range map[Verdict]bool{Failed: true, FailsWithoutFaults: false} {
		rest := model(func(s []Step) bool { return hasBug && has(s, schedule.Kill, 0) })
		o := testOptions(t)
		o.Seeds = 30
		r := mustSearch(t, func(ctx context.Context, trial Trial) (Outcome, error) {
			if trial.Seed == 1 && trial.Purpose == (Purpose{}) {
				return Outcome{Failure: "too slow"}, nil
			}
			return rest(ctx, trial)
		}, o, want)
		if text := r.String(); !hasBug && r.Seeds != 29 || !strings.Contains(text, "depends on timing") ||
			strings.Contains(text, "one worker") {
			t.Errorf("%d seeds passed: %s", r.Seeds, text)
		}
	}
}

func TestOnlyTheReportedRunKeepsItsDirectory(t *testing.T) {
	buggy, parent := model(func(s []Step) bool { return has(s, schedule.Kill, 0) }), t.TempDir()
	f := mustSearch(t, func(ctx context.Context, trial Trial) (out Outcome, err error) {
		out, _ = buggy(ctx, trial)
		out.Dir, err = os.MkdirTemp(parent, "")
		return out, err
	}, testOptions(t), Failed).Failure
	if left, _ := filepath.Glob(parent + "/*"); !slices.Equal(left, []string{f.Dir}) {
		t.Errorf("%v are left, and the failure names %s", left, f.Dir)
	}
}

func TestFailureWithoutFaultsIsToldApart(t *testing.T) {
	for name, failsIn := range map[string]func(run int) bool{
		"broken": func(int) bool { return true },
		"flaky":  func(run int) bool { return run%5 == 0 },
	} {
		runs, o := 0, testOptions(t)
		r := mustSearch(t, model(func([]Step) bool { runs++; return failsIn(runs) }), o, FailsWithoutFaults)
		if files, _ := os.ReadDir(o.Dir); len(files) > 0 || len(r.Failure.Faults) > 0 {
			t.Errorf("%s: files %v, faults %v", name, files, r.Failure.Faults)
		}
	}
}

func TestInterruptedSearchKeepsItsFailure(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	o := testOptions(t)
	o.Progress = func(e Event) {
		if strings.Contains(e.Text, "failed") {
			cancel()
		}
	}
	r, err := Search(ctx, model(func(s []Step) bool { return len(s) > 0 }), o)
	if err != nil || r.Verdict != Failed || r.Failure.File == "" || r.Failure.IsShrunk ||
		r.Failure.Reproduced.Runs != 0 {
		t.Errorf("%v, %+v", err, r.Failure)
	}
	if r, err := Search(ctx, model(nil), o); err != nil || r.Verdict != Interrupted {
		t.Errorf("%v, %+v", err, r)
	}
}

func TestSearchThatCannotInjectIsAnError(t *testing.T) {
	idle := func(context.Context, Trial) (Outcome, error) { return Outcome{}, nil }
	if _, err := Search(t.Context(), idle, testOptions(t)); err == nil {
		t.Error("a test without requests passed")
	}
	broken := func(context.Context, Trial) (Outcome, error) { return Outcome{}, os.ErrNotExist }
	if _, err := Search(t.Context(), broken, testOptions(t)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the error is %v", err)
	}
}

func TestSeedsDrawFaultsThatEndWhereTheApplicationIsBusy(t *testing.T) {
	record := func(randomID string) *activity {
		a := newActivity()
		for range 5 {
			a.add(Source{kmsg.Fetch, randomID})
			a.add(Source{kmsg.Produce, "my app\n"})
		}
		for range 100 {
			a.add(Source{kmsg.Fetch, randomID})
		}
		return a
	}
	p := newProfile(record("c-17"), record("c-4"))
	for seed := range uint64(300) {
		plan := p.draw(seed, &Options{LongestFault: time.Minute})
		for _, s := range plan.Steps {
			isKnown := s.Source == Source{API: kmsg.Fetch} || s.Source == Source{kmsg.Produce, "my app\n"}
			isUnfair := s.Fault.Kind.Has(schedule.BendsClock | schedule.TakesDisk)
			if !isKnown || isUnfair || s.Number > 5 || s.Fault.For > time.Minute {
				t.Fatalf("seed %d: %s", seed, s)
			}
			if read, err := readBack(s); err != nil || read != s {
				t.Fatalf("%s is read as %s, %v", s, read, err)
			}
		}
		if !reflect.DeepEqual(plan, p.draw(seed, &Options{LongestFault: time.Minute})) {
			t.Fatalf("seed %d draws two plans", seed)
		}
	}
}

func TestRegressionFileErrorsNameTheLine(t *testing.T) {
	const good = "at produce 2 fault kind=kill target=receiver for=1s"
	for text, want := range map[string]string{
		"\ufeff# a comment\r\n\r\n" + good + "\r\n": "",
		"":                               "has no fault",
		"then " + good[3:]:               "an earlier line",
		"at Produce 1 fault kind=outage": "needs a duration",
		"at Produce 1 fault kind=move-leaders for=1s": "has no duration",
		"at Produce 1 fault kind=outage target=n1":    "takes only for=",
		`known "a text"`:               "",
		"runs 0":                       ":1: runs",
		"seed x":                       ":1: seed",
		"\ncluster brokers=3":          ":2: a line",
		"at Produce":                   "expected",
		`at Produce 1 from "a b`:       "no closing quote",
		"at Produce 1 from a":          "expected",
		"at Prod 1 fault":              "not a Kafka API",
		"at Produce 0 fault":           "1 or more",
		"at Produce 1 fault for=1s":    "no kind",
		"at Produce 1 fault kind=kill": "needs a duration",
		good + " permanent=true":       "not allowed",
		good + " colour=red":           "unknown key",
	} {
		name := filepath.Join(t.TempDir(), "a.faults")
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := ReadFile(name)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}
