package appfuzz

import (
	"context"
	"errors"
	"math"
	"slices"
)

// A fault begins at the Nth request, but a real client's Nth request is not the same in each run:
// batches, and the order of its threads, differ. So the state that a bug needs is there only in
// some runs. The shrinker makes that worse, because it keeps any smaller plan that fails once.

// isReliable reports whether at least four of five runs have failed.
func (r Rate) isReliable() bool { return 5*r.Failed >= 4*r.Runs }

// makeReliable measures how often the best plan fails. If that is rare, it tries plans that give
// the bug more chances, and then measures the best of them more exactly, all within ShrinkFor.
func (k *shrinker) makeReliable(ctx context.Context, original []Step) (Rate, error) {
	const moreRuns = 4 // times Repeats
	rate, _, err := k.measure(ctx, k.best.injected, k.Repeats)
	if err != nil || rate.isReliable() {
		return rate, err
	}
	limited, cancel := context.WithTimeout(ctx, k.ShrinkFor)
	defer cancel()
	candidates := [][]Step{again(k.best.injected)}
	if len(original) > len(k.best.injected) {
		candidates = append(candidates, original)
	}
	for _, steps := range candidates {
		if err != nil || rate.isReliable() {
			break
		}
		var other Rate
		var failed *run
		other, failed, err = k.measure(limited, steps, k.Repeats)
		if err == nil && other.Failed > rate.Failed+1 { // one more may be chance
			rate, k.best = other, failed
			k.report(false, "keeping %s, which fail more often", count(len(failed.injected), "fault"))
		}
	}
	if err == nil && !rate.isReliable() {
		var exact Rate
		exact, _, err = k.measure(limited, k.best.injected, moreRuns*k.Repeats)
		if exact.Runs > rate.Runs {
			rate = exact
		}
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = ctx.Err()
	}
	return rate, err
}

// again returns a plan whose faults happen three times, each time a few requests after the last.
func again(steps []Step) []Step {
	const requestsBetween = 3
	copied := slices.Clone(steps)
	for i := range copied {
		if !copied[i].IsSequel {
			copied[i].IsSequel, copied[i].Number = true, requestsBetween
		}
	}
	return slices.Concat(steps, copied, copied)
}

// measure uses new runs only: the runs of the shrinker were selected for failing. It also returns
// the failed run in which the most faults began.
func (k *shrinker) measure(ctx context.Context, steps []Step, n int) (rate Rate, failed *run,
	_ error) {
	if ctx.Err() != nil {
		return rate, nil, ctx.Err()
	}
	k.report(false, "running the test %s with %s", count(n, "time"), count(len(steps), "fault"))
	do := k.inTurn(repeatTitle, Purpose{}, k.plan(steps))
	err := k.each(ctx, uint64(n), do, func(r *run) bool {
		if rate.Runs++; k.isAlike(r) {
			if rate.Failed++; failed == nil || len(r.injected) > len(failed.injected) {
				failed = r
			}
		} else if r.failed() {
			rate.FailedOtherwise++
		}
		return true
	})
	return rate, failed, err
}

// runsFor estimates how many runs miss the failure once in twenty replays.
func runsFor(r Rate) int {
	passes := float64(r.Runs-r.Failed+1) / float64(r.Runs+2) // Laplace's rule of succession
	return min(int(math.Ceil(math.Log(0.05)/math.Log(passes))), maxRuns)
}
