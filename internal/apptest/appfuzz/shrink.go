package appfuzz

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

// retries is how often a smaller plan must pass before the shrinker rejects it.
const retries = 3

const repeatTitle = "a repeat of the failure"

var shrinking = Purpose{IsShrinking: true}

// triage shrinks a failure, measures how often it reproduces, and saves it. An interrupted triage
// saves the smallest failure so far.
func (s *search) triage(ctx context.Context, found *run) error {
	if s.KeepGoing {
		s.report(false, "shrinking the failure of seed %d", found.plan.Seed)
	}
	k := &shrinker{search: s, best: found}
	limited, cancel := context.WithTimeout(ctx, s.ShrinkFor)
	defer cancel()
	err := k.shrink(limited)
	isCutShort := limited.Err() != nil
	if errors.Is(err, limited.Err()) {
		err = nil
	}
	k.best.bug = libraryBugOf(k.best)
	if err == nil && len(k.best.injected) > 0 && (s.acceptsBug(k.best) || s.addToFailure(k.best)) {
		return nil
	}
	var reproduced Rate
	if err == nil && len(k.best.injected) > 0 {
		reproduced, err = k.makeReliable(ctx, found.injected)
	}
	if err == nil && len(k.best.injected) > 0 {
		err = k.checkWithoutFaults(ctx)
	}
	return cmp.Or(k.conclude(reproduced, len(found.injected), !isCutShort), err)
}

// conclude adds the best run to the result, and saves its regression file if it needs a fault.
func (k *shrinker) conclude(reproduced Rate, faultsBefore int, isShrunk bool) (err error) {
	if len(k.best.injected) == 0 {
		k.fail(FailsWithoutFaults, k.best)
		return nil
	}
	f := k.fail(Failed, k.best)
	f.FaultsBefore, f.Reproduced, f.IsShrunk = faultsBefore, reproduced, isShrunk
	f.ReplayRuns = runsFor(reproduced)
	f.File, err = save(k.Dir, k.Name, k.plan(k.best.injected), f)
	return err
}

// shrinker looks for a smaller plan with which the test fails.
type shrinker struct {
	*search
	best *run // Invariant: it failed.
}

func (k *shrinker) plan(steps []Step) Plan {
	return Plan{Seed: k.best.plan.Seed, Steps: steps, IsAwaited: k.best.plan.IsAwaited}
}

// checkWithoutFaults keeps a run without faults if it fails. The test may be flaky, or may have
// broken after the first runs.
func (k *shrinker) checkWithoutFaults(ctx context.Context) error {
	k.report(false, "checking that the test still passes without faults")
	_, err := k.try(ctx, k.Repeats, []Step{})
	return err
}

func (k *shrinker) shrink(ctx context.Context) error {
	if len(k.best.injected) > 1 {
		var singles [][]Step
		for i := range k.best.injected {
			singles = append(singles, without(k.best.injected[:i+1], 0, i))
		}
		k.report(false, "shrinking: trying each of %d faults alone", len(singles))
		if _, err := k.try(ctx, retries, singles...); err != nil {
			return err
		}
	}
	for isSmaller := true; isSmaller && len(k.best.injected) > 2; {
		var smaller [][]Step
		for i := range k.best.injected {
			smaller = append(smaller, without(k.best.injected, i, i+1))
		}
		k.report(false, "shrinking: trying without one of %d faults", len(smaller))
		var err error
		if isSmaller, err = k.try(ctx, retries, smaller...); err != nil {
			return err
		}
	}
	if err := k.hitOnce(ctx); err != nil {
		return err
	}
	return k.shorten(ctx)
}

// hitOnce has each fault of several requests hit only one.
func (k *shrinker) hitOnce(ctx context.Context) error {
	for i := 0; i < len(k.best.injected); i++ {
		steps := slices.Clone(k.best.injected)
		if f := &steps[i].Aimed; f.Count != 0 {
			f.Count = 0
			k.report(false, "shrinking: trying %s for one request", f.Kind)
			if _, err := k.tryReliably(ctx, steps); err != nil {
				return err
			}
		}
	}
	return nil
}

// try runs each candidate up to n times, and keeps the first run that fails like the best one, or
// without any fault.
func (k *shrinker) try(ctx context.Context, n int, candidates ...[]Step) (ok bool, err error) {
	var plans []Plan
	for _, steps := range candidates {
		plans = append(plans, k.plan(steps))
	}
	why := shrinking
	why.IsShrinking = len(candidates[0]) > 0 // a failure without faults is a result
	err = k.each(ctx, uint64(n*len(plans)), k.inTurn(repeatTitle, why, plans...), func(r *run) bool {
		if ok = k.isAlike(r) || r.failed() && len(r.injected) == 0; ok {
			k.best = r
		}
		return !ok
	})
	return ok, err
}

func (k *shrinker) isAlike(r *run) bool { return r.failed() && r.symptom() == k.best.symptom() }

// shorten cuts each fault to a quarter while the test then fails in every retry. A duration at the
// edge of a timeout would reproduce less often.
func (k *shrinker) shorten(ctx context.Context) error {
	for i := 0; i < len(k.best.injected); {
		steps := slices.Clone(k.best.injected)
		f := &steps[i].Fault
		if f.For < 2*time.Second {
			i++
			continue
		}
		f.For = (f.For / 4).Round(100 * time.Millisecond)
		k.report(false, "shrinking: trying %s for %s", steps[i].kind(), f.For)
		isShorter, err := k.tryReliably(ctx, steps)
		if err != nil {
			return err
		}
		if !isShorter {
			i++
		}
	}
	return nil
}

// tryReliably keeps a candidate only if it fails in every retry.
func (k *shrinker) tryReliably(ctx context.Context, steps []Step) (ok bool, err error) {
	var last *run
	err = k.each(ctx, retries, k.inTurn(repeatTitle, shrinking, k.plan(steps)), func(r *run) bool {
		if last = r; !k.isAlike(r) {
			last = nil
		}
		return last != nil
	})
	if ok = err == nil && last != nil; ok {
		k.best = last
	}
	return ok, err
}
