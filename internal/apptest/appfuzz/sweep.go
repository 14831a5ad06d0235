package appfuzz

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"
)

// tourTime is how long the run of an application takes further points. The checks of its end then
// have few points to blame, and its report stays readable.
const tourTime = 40 * time.Second

// sweep tries each point, and then the pairs, until SweepFor is over. Known bugs do not end it.
func (s *search) sweep(ctx context.Context, usual *activity, p profile) error {
	q := newPointQueue(&planner{&s.Options, usual, p, map[string]bool{}}, s.SweepFor)
	s.report(false, "sweeping %s for at most %s; the application's reactions add more",
		count(len(q.waiting), "point"), s.SweepFor)
	for {
		isCutShort, err := s.sweepUntilFailure(ctx, q)
		if err != nil || !isCutShort || s.hasEnded() { // else the failure was a known one after all
			return err
		}
	}
}

func (s *search) sweepUntilFailure(ctx context.Context, q *pointQueue) (isCutShort bool, _ error) {
	s.status.setHeadline(q.progress)
	var failed []*run
	do := func(ctx context.Context, i uint64) (*run, error) { return s.runTour(ctx, q, i) }
	err := s.each(ctx, math.MaxUint64, do, func(r *run) bool {
		if s.result.addRun(r); !r.failed() {
			return true
		}
		isAccepted := s.accepts(r)
		if isAccepted || r.bug != nil {
			s.spared = append(s.spared, r.injected[max(len(r.injected)-1, 0):]...)
		}
		if !isAccepted {
			s.report(false, "%s failed: %s", r.name(), r.summary())
			failed = append(failed, r)
		}
		isCutShort = !s.KeepGoing && !isAccepted && r.bug == nil
		return !isCutShort
	})
	s.status.setHeadline(nil)
	s.result.Sweep = q.result()
	for _, r := range failed {
		if r.point == nil {
			s.fail(FailsWithoutFaults, r)
			break
		}
		if !s.addPointToFailure(r) {
			err = errors.Join(err, s.confirm(ctx, r))
		}
	}
	return isCutShort, err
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
		isCutShort := t.current != nil
		t.blame(r)
		if r.bug = libraryBugOf(r); s.ChecksAtEnd && isCutShort {
			q.again(r.earlier)
		}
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
		isAlike := f.cause.symptom == r.symptom() && len(steps) > 0 &&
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
func (s *search) confirm(ctx context.Context, found *run) error {
	if found.bug != nil { // a regression file would only repeat the sweep
		s.fail(Failed, found)
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, s.ShrinkFor)
	defer cancel()
	k := &shrinker{search: s, best: found}
	rate, err := k.measurePoint(limited)
	if err == nil && rate.Failed == 0 && k.blameEarlier(limited, found.earlier) {
		if s.accepts(k.best) {
			return nil
		}
		rate, err = k.measurePoint(limited)
	}
	if err == nil && !rate.isReliable() {
		err = k.checkWithoutFaults(limited)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = ctx.Err()
	}
	return errors.Join(err, k.conclude(rate, 0, true))
}

// measurePoint keeps a repeat that has failed, because its recording is shorter.
func (k *shrinker) measurePoint(ctx context.Context) (Rate, error) {
	rate, alone, err := k.measure(ctx, k.best.injected, k.Repeats)
	if alone != nil && len(alone.injected) > 0 {
		alone.point, k.best = k.best.point, alone
	}
	return rate, err
}

// blameEarlier keeps the first of some points that fails alone, and reports whether one has.
func (k *shrinker) blameEarlier(ctx context.Context, points []*point) bool {
	if len(points) == 0 {
		return false
	}
	k.report(false, "trying the run's %s alone", count(len(points), "earlier point"))
	var guilty *run
	do := func(ctx context.Context, i uint64) (*run, error) {
		r, err := k.once(ctx, repeatTitle, k.plan(points[i].steps), Purpose{})
		if r != nil {
			r.point = points[i]
		}
		return r, err
	}
	_ = k.each(ctx, uint64(len(points)), do, func(r *run) bool { // the blame stays otherwise
		if k.isAlike(r) && len(r.injected) > 0 {
			guilty = r
		}
		return guilty == nil
	})
	k.best = cmp.Or(guilty, k.best)
	return guilty != nil
}
