package appfuzz

import (
	"cmp"
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// run is a finished run.
type run struct {
	Outcome
	plan     Plan
	injected []Step // the steps of plan whose faults had an effect
	activity *activity
	redraws  int         // earlier runs of its seed, in which no fault began
	title    string      // such as "seed 3"
	bug      *LibraryBug // that explains its failure; may be nil

	// These are about a failed run of a sweep.
	point   *point // that injected belongs to
	earlier []*point
}

func (r *run) name() string {
	if r.point != nil {
		return "point " + r.point.String()
	}
	return r.title
}

func (r *run) failed() bool { return r.Failure != "" }

// summary says why a run has failed.
func (r *run) summary() string {
	if r.bug != nil {
		return "this looks like the known bug " + r.bug.Name
	}
	return r.Failure
}

// runner does the run with a number. It returns nil, nil if no run is left.
type runner func(ctx context.Context, i uint64) (*run, error)

// inTurn runs some plans in turn.
func (s *search) inTurn(title string, why Purpose, plans ...Plan) runner {
	return func(ctx context.Context, i uint64) (*run, error) {
		return s.once(ctx, title, plans[i%uint64(len(plans))], why)
	}
}

// each does n runs, as many at a time as the status board admits. It passes them to take, one at a
// time. When take returns false, each cancels the other runs and waits for them.
func (s *search) each(ctx context.Context, n uint64, do runner, take func(*run) bool) error {
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	var (
		mu      sync.Mutex
		workers sync.WaitGroup
		next    atomic.Uint64
		failure error
		isTaken bool // take has seen all that it wants
	)
	// work does one run, and reports whether the worker goes on.
	work := func() bool {
		defer s.status.release()
		i := next.Add(1) - 1
		if i >= n || running.Err() != nil {
			return false
		}
		r, err := do(running, i)
		mu.Lock()
		defer mu.Unlock()
		if running.Err() != nil || r == nil && err == nil { // a cancelled run proves nothing
			return false
		}
		s.result.Runs++
		if failure = err; err != nil || !take(r) {
			isTaken = true
			cancel()
		}
		return next.Load() < n
	}
	for range min(uint64(max(s.Workers, s.MostWorkers)), n) {
		workers.Go(func() {
			for s.status.admit(running) && work() {
			}
		})
	}
	workers.Wait()
	if isTaken {
		return failure
	}
	return ctx.Err()
}

func (s *search) once(ctx context.Context, title string, p Plan, why Purpose) (*run, error) {
	return s.runWith(ctx, title, p, Trial{injector: newInjector(p), Purpose: why})
}

// runWith completes a trial that has its injector, and runs it.
func (s *search) runWith(ctx context.Context, title string, p Plan, t Trial) (*run, error) {
	in, status := t.injector, s.status.add(title)
	defer s.status.remove(status)
	t.Seed, t.Observer, t.Timeout, t.WaitTimeout = p.Seed, in, s.timeout(p), time.Minute
	t.Report, t.Habits = func(text string) { s.report(false, "%s", text) }, s.habits
	t.IsKnown = func(warning string) bool { return s.knownWith(warning) != nil }
	t.SetStatus = func(now Status) { s.status.set(status, now) }
	for _, step := range p.Steps {
		t.WaitTimeout += step.Fault.For
	}
	out, err := s.test(ctx, t)
	if s.ended() != nil {
		s.interruption.Do(s.reportInterruption)
	}
	if out.Failure == "" && out.Dir != "" {
		_ = os.RemoveAll(out.Dir) // it is temporary
	} else if out.Dir != "" {
		s.mu.Lock()
		s.dirs = append(s.dirs, out.Dir)
		s.mu.Unlock()
	}
	if err = cmp.Or(err, in.err); err != nil {
		return nil, err
	}
	if out.Failure == "" {
		out.Recording, out.Reporter = nil, nil
	}
	s.markKnown(out.Warnings)
	r := &run{Outcome: out, plan: p, injected: in.effective(), activity: in.activity, title: title}
	if r.failed() && t.tour == nil && !t.IsShrinking && ctx.Err() == nil {
		r.bug = libraryBugOf(r)
	}
	return r, nil
}

// timeout leaves a correct application time for the faults, and for a session timeout or a
// transaction timeout of Kafka's clients after each of them.
func (s *search) timeout(p Plan) time.Duration {
	if s.Timeout > 0 || s.usual == 0 {
		return cmp.Or(s.Timeout, firstTimeout)
	}
	limit := time.Minute + 5*s.usual
	for _, step := range p.Steps {
		limit += step.Fault.For + time.Minute
	}
	return limit.Round(time.Second)
}
