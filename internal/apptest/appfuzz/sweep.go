package appfuzz

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"
)

// tourTime is how long the run of an application takes further points. The checks of its end then
// have few points to blame, and its report stays readable.
const tourTime = 40 * time.Second

// sweep tries each point, and then the pairs, until SweepFor is over. It returns the faults after
// which known bugs have shown. Those do not end the search.
func (s *search) sweep(ctx context.Context, usual *activity, p profile) (known []Step, _ error) {
	q := newPointQueue(&planner{&s.Options, usual, p, map[string]bool{}}, s.SweepFor)
	s.report(false, "sweeping %s for at most %s; the application's reactions add more",
		count(len(q.waiting), "point"), s.SweepFor)
	s.status.setHeadline(q.progress)
	var failed []*run
	do := func(ctx context.Context, i uint64) (*run, error) { return s.runTour(ctx, q, i) }
	err := s.each(ctx, math.MaxUint64, do, func(r *run) bool {
		if s.result.addRun(r); !r.failed() {
			return true
		}
		isAccepted := s.accepts(r)
		if isAccepted || r.bug != nil {
			known = append(known, r.injected[max(len(r.injected)-1, 0):]...)
		}
		if !isAccepted {
			s.report(false, "%s failed: %s", r.name(), r.Failure)
			failed = append(failed, r)
		}
		return s.KeepGoing || isAccepted || r.bug != nil
	})
	s.status.setHeadline(nil)
	s.result.Sweep = q.result()
	for _, r := range failed {
		if !s.addPointToFailure(r) {
			err = errors.Join(err, s.confirm(ctx, r))
		}
	}
	return known, err
}

// runTour returns nil, nil when no point is left.
func (s *search) runTour(ctx context.Context, q *pointQueue, i uint64) (*run, error) {
	first := q.takeForRun(ctx)
	if first == nil {
		return nil, nil
	}
	began, limit := time.Now(), tourTime
	if s.Timeout > 0 { // the last point needs the rest
		limit = min(limit, s.Timeout/4)
	}
	p := Plan{Seed: s.FirstSeed + i, IsAwaited: true}
	t := &tour{queue: q, injector: newInjector(p)}
	t.mayTake = func() bool { return time.Since(began) < limit && ctx.Err() == nil }
	t.visit(first)
	p.Steps = first.steps
	r, err := s.runWith(ctx, "point "+first.String(), p, Trial{injector: t.injector, tour: t})
	switch {
	case err != nil || ctx.Err() != nil:
		if t.current != nil {
			q.putBack(t.current)
		}
		return r, err
	case r.failed():
		t.blame(r)
		r.bug = libraryBugOf(r)
	default:
		t.leave()
	}
	r.placeWarnings(t.passed)
	return r, nil
}

// addPointToFailure adds a run's point to a failure with the same bug, or with the same symptom
// after the same kind of fault at the same API.
func (s *search) addPointToFailure(r *run) bool {
	for _, f := range s.result.Failures() {
		steps := f.cause.steps
		isAlike := f.cause.symptom == r.symptom() && len(steps) > 0 && r.point != nil &&
			last(steps).API == last(r.injected).API && last(steps).kind() == last(r.injected).kind()
		if f.KnownBug == r.bug && (isAlike || r.bug != nil) {
			f.OtherPoints = append(f.OtherPoints, r.point.String())
			return true
		}
	}
	return false
}

// confirm runs a failed point alone, measures how often it fails, and saves it. If it never does,
// an earlier point of its run may have caused what only a later check has found.
func (s *search) confirm(ctx context.Context, found *run) (err error) {
	if found.point == nil {
		s.fail(FailsWithoutFaults, found)
		return nil
	}
	if found.bug != nil { // a regression file would only repeat the sweep
		s.fail(Failed, found)
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, s.ShrinkFor)
	defer cancel()
	k := &shrinker{search: s, best: found}
	rate, alone, err := k.measure(limited, found.injected, s.Repeats)
	for _, p := range s.suspects(limited, k, rate, found.earlier) {
		found = &run{point: p}
		rate, alone, err = k.measure(limited, p.steps, s.Repeats)
	}
	if alone != nil { // its recording is shorter
		k.best = alone
	}
	k.best.point = found.point
	f := s.fail(Failed, k.best)
	f.Reproduced, f.IsShrunk, f.ReplayRuns = rate, true, runsFor(rate)
	if errors.Is(err, context.DeadlineExceeded) {
		err = ctx.Err()
	}
	var saveErr error
	f.File, saveErr = save(s.Dir, s.Name, k.plan(k.best.injected), f)
	return errors.Join(err, saveErr)
}

// suspects returns the first of some points that fails alone, unless the blamed point has.
func (s *search) suspects(ctx context.Context, k *shrinker, blamed Rate, points []*point) []*point {
	if blamed.Failed > 0 || len(points) == 0 || ctx.Err() != nil {
		return nil
	}
	s.report(false, "trying the run's %s alone", count(len(points), "earlier point"))
	var guilty []*point
	do := func(ctx context.Context, i uint64) (*run, error) {
		r, err := s.once(ctx, repeatTitle, k.plan(points[i].steps), Purpose{IsRepeat: true})
		if r != nil {
			r.point = points[i]
		}
		return r, err
	}
	_ = s.each(ctx, uint64(len(points)), do, func(r *run) bool { // the blamed point stays otherwise
		if k.isAlike(r) && len(r.injected) > 0 {
			guilty, k.best = []*point{r.point}, r
		}
		return guilty == nil
	})
	return slices.Clip(guilty)
}
