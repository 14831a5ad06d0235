package appfuzz

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// redraws is how often a seed is drawn again if none of its faults began.
const redraws = 2

// knownCause is the cause of a regression file that is marked as known.
type knownCause struct {
	cause
	file string
}

// mostEarlyFailures is how many seeds may fail before their first fault until the search ends.
const mostEarlyFailures = 3

// seeds runs the seeds, and then shrinks and saves each failure with a new cause. Without KeepGoing
// the first such failure ends the seeds. A listed bug does not, nor a seed that fails before its
// first fault.
func (s *search) seeds(ctx context.Context, usual *activity, p profile) error {
	var failed, early []*run
	done := 0
	seed := func(ctx context.Context, i uint64) (*run, error) {
		return s.runSeed(ctx, s.FirstSeed+i, usual, p)
	}
	err := s.each(ctx, s.Seeds, seed, func(r *run) bool {
		done++
		if isNew := s.countSeed(r, done); isNew && len(r.injected) == 0 {
			early = append(early, r)
		} else if isNew {
			failed = append(failed, r)
		}
		isUnlisted := func(r *run) bool { return r.bug == nil }
		hasEnded := !s.KeepGoing && slices.ContainsFunc(failed, isUnlisted)
		return !hasEnded && len(early) < mostEarlyFailures
	})
	if n := s.result.SeedsWithoutFaults; n > 0 {
		s.result.warn("seeds-without-faults", "no fault began in %s, which did not count as passed",
			count(n, "seed"))
	}
	for _, r := range failed {
		if s.result.Verdict != FailsWithoutFaults && !s.addToFailure(r) {
			err = errors.Join(err, s.triage(ctx, r))
		}
	}
	if early != nil && s.result.Verdict != FailsWithoutFaults {
		verdict := s.result.Verdict
		if verdict == Passed {
			verdict = FailsWithoutFaults
		}
		f := s.fail(verdict, early[0])
		for _, r := range early[1:] {
			if f.cause.explains(r) {
				f.OtherSeeds = append(f.OtherSeeds, r.plan.Seed)
			}
		}
	}
	if err == nil && uint64(s.result.SeedsWithoutFaults) == s.Seeds {
		return errors.New("no fault began in any seed: the application did not send the " +
			"requests that it had sent in its runs without faults, or the faults do not fit " +
			"this cluster")
	}
	return err
}

// runSeed runs a seed's plan. A busy machine makes clients send fewer and larger requests. So if no
// fault begins, it draws the seed again from the requests that this run has sent, too.
func (s *search) runSeed(ctx context.Context, seed uint64, usual *activity,
	p profile) (*run, error) {
	for attempt := 0; ; attempt++ {
		plan := p.withoutErrorsOf(s.spared).draw(seed+uint64(attempt)<<32, &s.Options).withSeed(seed)
		r, err := s.once(ctx, fmt.Sprint("seed ", seed), plan, Purpose{})
		if err != nil {
			return nil, err
		}
		r.redraws = attempt
		if r.failed() || len(r.injected) > 0 || attempt == redraws || ctx.Err() != nil {
			return r, nil
		}
		if p = newProfile(usual, r.activity); !p.hasWork() {
			return r, nil
		}
	}
}

// countSeed adds a seed's run to the result. It reports whether the run has failed, and no known
// cause explains that.
func (s *search) countSeed(r *run, done int) (isNew bool) {
	s.result.Runs += r.redraws
	s.result.addRun(r)
	for _, step := range r.injected {
		s.result.Injected[step.kind()]++
	}
	faults := count(len(r.injected), "fault")
	switch {
	case r.failed() && s.accepts(r):
	case r.failed() && len(r.injected) == 0:
		s.report(false, "seed %d failed before its first fault: %s", r.plan.Seed, r.Failure)
		return true
	case r.failed():
		s.report(false, "seed %d failed with %s: %s", r.plan.Seed, faults, r.Failure)
		return true
	case len(r.injected) == 0:
		s.result.SeedsWithoutFaults++
		s.report(false, "warning: no fault of seed %d began, so it does not count", r.plan.Seed)
	default:
		s.result.Seeds++
		s.report(true, "seed %d passed with %s in %s (%d of %d)", r.plan.Seed, faults,
			r.Took.Round(time.Millisecond), done, s.Seeds)
	}
	return false
}

// accepts reports whether a known cause explains a failed run, and counts it then.
func (s *search) accepts(r *run) bool {
	i := slices.IndexFunc(s.known, func(k knownCause) bool { return k.explains(r) })
	if i >= 0 {
		s.result.Known[s.known[i].file]++
		s.report(false, "%s failed as known from %s: %s", r.name(), s.known[i].file, r.summary())
	}
	return i >= 0
}

// acceptsBug is accepts for a regression file, which only the name of a library's bug excuses.
func (s *search) acceptsBug(r *run) bool {
	isNamed := func(k knownCause) bool { return k.text == r.bug.Name }
	return r.bug != nil && slices.ContainsFunc(s.known, isNamed) && s.accepts(r)
}

// addToFailure adds a run's seed to the first failure whose cause explains it, if there is one.
func (s *search) addToFailure(r *run) bool {
	for _, f := range s.result.Failures() {
		if f.cause.explains(r) || r.bug != nil && r.bug == f.KnownBug {
			f.OtherSeeds = append(f.OtherSeeds, r.plan.Seed)
			return true
		}
	}
	return false
}
