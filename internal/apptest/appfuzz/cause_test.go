package appfuzz

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestSymptomIgnoresIdsAndKeepsTheMessage(t *testing.T) {
	for _, c := range []struct {
		a, b    string
		isAlike bool
	}{
		{"order-1 is lost", "order-27 is lost", true},
		{"missing [a b]", "missing [c]", true},
		{"lost 1, 2, 3 at 127.0.0.1:4000", "lost 9 at 127.0.0.1:4711", true},
		{"cannot open /tmp/a/db", "cannot open /tmp/b/db", true},
		{"timed out after 1m0s", "timed out after 3m10s", true},
		{"order-1 is lost", "order-1 is duplicated", false},
		{"order-1 has 0 invoices", "order-1 has 2 invoices", false},
		{"exit status 1", "exit status 2", false},
	} {
		if a, b := symptomOf(c.a), symptomOf(c.b); (a == b) != c.isAlike {
			t.Errorf("%q and %q have the symptoms %q and %q", c.a, c.b, a, b)
		}
	}
}

// failing is model with a reason for each set of faults.
func failing(reason func(faults []Step) string) Test {
	return func(ctx context.Context, t Trial) (Outcome, error) {
		_, err := model(func([]Step) bool { return false })(ctx, t)
		return Outcome{Failure: reason(t.injector.injected)}, err
	}
}

func TestAnotherFailureNeitherShrinksNorReproducesTheFirst(t *testing.T) {
	isFirst := true
	f := mustSearch(t, failing(func(s []Step) string {
		switch {
		case len(s) == 0:
			return ""
		case isFirst:
			isFirst = false
			return "order-1 is lost"
		}
		return "the test's producer got an error"
	}), testOptions(t), Failed).Failure
	if f.Reason != "order-1 is lost" || len(f.Faults) != f.FaultsBefore ||
		f.Reproduced != (Rate{Runs: 40, FailedOtherwise: 40}) {
		t.Errorf("%+v", f)
	}
}

// twoBugs has one symptom for two causes, and one of them is far more frequent.
var twoBugs = failing(func(s []Step) string {
	if has(s, schedule.Kill, 0) || has(s, schedule.Delay, 0) {
		return "stuck"
	}
	return ""
})

func TestKeepGoingReportsEachCauseOnce(t *testing.T) {
	o := testOptions(t)
	o.Seeds, o.KeepGoing = 100, true
	r := mustSearch(t, twoBugs, o, Failed)
	seeds := r.Seeds
	for _, f := range r.Failures() {
		seeds += 1 + len(f.OtherSeeds)
	}
	if files, _ := ReadDir(o.Dir); len(r.Failures()) != 2 || len(files) != 2 || seeds != 100 {
		t.Errorf("%d files, and %d seeds are accounted for:\n%s", len(files), seeds, r)
	}
}

func TestKnownCauseHidesNoOtherOne(t *testing.T) {
	o := testOptions(t)
	first := mustSearch(t, twoBugs, o, Failed).Failure
	text, _ := os.ReadFile(first.File)
	if err := os.WriteFile(first.File, append(text, "known\n"...), 0o644); err != nil {
		t.Fatal(err)
	}
	o.Files, _ = ReadDir(o.Dir)
	r := mustSearch(t, twoBugs, o, Failed)
	if r.Failure.cause.steps[0].isLike(first.cause.steps[0]) || r.Known[first.File] == 0 {
		t.Errorf("after %v:\n%s", first.Faults, r)
	}
	// The same faults with another symptom are a new failure.
	lossy := failing(func(s []Step) string { return strings.Repeat("lost", min(len(s), 1)) })
	if r := mustSearch(t, lossy, o, Failed); r.Known[first.File] != 0 {
		t.Errorf("%s", r)
	}
	o.Seeds, o.Files = 30, []File{{Name: "a.faults", IsKnown: true, knownTexts: []string{"stuck"}}}
	if r := mustSearch(t, twoBugs, o, Passed); r.Known["a.faults"]+r.Seeds != 30 || r.Seeds == 30 {
		t.Errorf("%s", r)
	}
}

func TestSeedWithoutAFaultIsDrawnAgainOrDoesNotCount(t *testing.T) {
	// The runs with faults send one request, where those without sent 300.
	quieter := func(begins func(Step, Trial) bool) Test {
		return func(_ context.Context, t Trial) (Outcome, error) {
			in := t.injector
			for range max(300-299*len(in.pending), 1) {
				in.activity.add(Source{kmsg.Produce, "app"})
			}
			for _, s := range in.pending {
				if !s.IsSequel && begins(s, t) {
					in.pretendHit(s)
				}
			}
			return Outcome{}, nil
		}
	}
	o := testOptions(t)
	o.Seeds = 10
	r := mustSearch(t, quieter(func(s Step, _ Trial) bool { return s.Number == 1 }), o, Passed)
	if r.Seeds != 10 || r.Runs <= 12 {
		t.Errorf("%+v", r)
	}
	r = mustSearch(t, quieter(func(_ Step, t Trial) bool { return t.Seed > 3 }), o, Passed)
	if r.Seeds != 7 || !strings.Contains(r.String(), "warning: no fault began in 3 seeds") {
		t.Errorf("%s", r)
	}
	if _, err := Search(t.Context(), quieter(func(Step, Trial) bool { return false }), o); err == nil {
		t.Error("a search without any fault has passed")
	}
}

func TestSavedFileHasNoLocalPath(t *testing.T) {
	here, _ := os.Getwd()
	o := testOptions(t)
	o.Name = "/home/ann/venv/bin/python " + here + "/tests/app.py --db=file:///var/ann/db " +
		"-cp a:/home/ann/b.jar:/opt/c.jar http://host/d/e"
	f := mustSearch(t, failing(func(s []Step) string {
		return strings.Repeat(`cannot open "C:\Users\ann\x.db"`, min(len(s), 1))
	}), o, Failed).Failure
	text, _ := os.ReadFile(f.File)
	const want = `# python tests/app.py --db=db -cp a:b.jar:c.jar http://host/d/e: cannot open "x.db"`
	if !strings.HasPrefix(string(text), want) || strings.Contains(string(text), "Users") {
		t.Errorf("%s", text)
	}
}

func TestAllOutputOfAFailedRunIsKept(t *testing.T) {
	output := "the first error\n" + strings.Repeat("retrying\n", 10_000)
	broken := func(context.Context, Trial) (Outcome, error) {
		return Outcome{Failure: "exit status 1", Output: output}, nil
	}
	r := mustSearch(t, broken, testOptions(t), FailsWithoutFaults)
	err := r.KeepFiles(t.TempDir())
	kept, _ := os.ReadFile(r.Failure.OutputFile)
	if err != nil || string(kept) != output || !strings.Contains(r.String(), r.Failure.OutputFile) {
		t.Errorf("%v, %d bytes:\n%s", err, len(kept), r)
	}
}

func TestSeedsSpareExcludedKindsAndNeedAnApplicationForItsFaults(t *testing.T) {
	o := testOptions(t)
	o.Seeds, o.Without = 200, []string{"kill", "delay"}
	if r := mustSearch(t, twoBugs, o, Passed); r.Injected[KillInstance] > 0 || r.Injected[Outage] == 0 {
		t.Errorf("%s", r)
	}
	o.Without = []string{"kil"}
	if _, err := Search(t.Context(), twoBugs, o); err == nil || !strings.Contains(err.Error(), "kill,") {
		t.Errorf("a misspelled kind: %v", err)
	}
	o.Without, o.Files = nil, []File{{Plan: Plan{Steps: []Step{{Own: KillInstance}}}}}
	if _, err := Search(t.Context(), twoBugs, o); err == nil || !strings.Contains(err.Error(), "--app") {
		t.Errorf("a file with a fault of an instance: %v", err)
	}
}
