package mutant

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"
)

// runUnitTests runs the tests of each package that the mutant changes, until one finds it.
func (w *Workshop) runUnitTests(ctx context.Context, h *hunt) error {
	var dirs []string
	for _, f := range h.mutant.files {
		if path.Ext(f.NewName) == ".go" {
			dirs = append(dirs, path.Dir(f.NewName))
		}
	}
	slices.Sort(dirs)
	for _, dir := range slices.Compact(dirs) {
		w.tell("%s: running the unit tests of %s", h.mutant.ID, dir)
		test, err := w.findByTest(ctx, h, dir)
		if err != nil {
			return err
		}
		if r := h.report; test != "" {
			r.Found, r.Expected, r.FoundBy, r.Test = true, true, byUnitTest, dir+"."+test
			return nil
		}
	}
	return nil
}

// findByTest returns a test of a package that fails only with the mutant, or an empty name.
// Each test has its own process, so that a crash or a hang belongs to one test.
func (w *Workshop) findByTest(ctx context.Context, h *hunt, dir string) (string, error) {
	p, err := w.testPackage(ctx, dir)
	if err != nil || len(p.tests) == 0 {
		return "", err
	}
	with := simulator{path: p.clean.path, dir: p.clean.dir, active: h.program.active}
	if with.active == "" || !p.hasMutants {
		with.path = filepath.Join(w.Dir, h.mutant.ID+".test")
		defer os.Remove(with.path)
		files, err := h.mutant.Apply(w.Root)
		if err != nil {
			return "", err
		}
		if w.compileTests(ctx, dir, with.path, files) != nil {
			return "", ctx.Err() // a test that calls a changed signature has not found the bug
		}
	}
	for _, test := range p.cheapestFirst() {
		found, used, err := failsOnlyWith(ctx, test, with, p.clean)
		h.report.TestSeconds += used.Seconds()
		if found || err != nil {
			return test, err
		}
		p.noteCost(test, used)
	}
	return "", nil
}

// failsOnlyWith reports whether a test fails in the program with the mutant and passes in the
// clean one. The failure must repeat, or the test may only be flaky.
func failsOnlyWith(ctx context.Context, test string, with, clean simulator) (
	found bool, used time.Duration, err error) {
	var meter hunt // the tests do not use the budget of the seeds
	for _, program := range []simulator{with, clean, with} {
		_, code, err := meter.exec(ctx, program, time.Minute, "-test.run=^"+test+"$", "-test.failfast",
			"-test.timeout=4m") // of a test that blocks; exec ends one that loops
		if err != nil && !errors.Is(err, errCrashed) && !errors.Is(err, errHung) {
			return false, meter.used, err
		}
		if passes := code == 0; passes != (program == clean) {
			return false, meter.used, nil
		}
	}
	return true, meter.used, nil
}

// cheapestFirst orders the tests by their CPU time with earlier mutants.
func (p *testPackage) cheapestFirst() []string {
	p.lock.Lock()
	defer p.lock.Unlock()
	return slices.SortedStableFunc(slices.Values(p.tests), func(a, b string) int {
		return cmp.Compare(p.costs[a], p.costs[b])
	})
}

func (p *testPackage) noteCost(test string, used time.Duration) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.costs[test] = used
}
