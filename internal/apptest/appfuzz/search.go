// Package appfuzz runs an application's test many times, each time against a fresh cluster with
// the faults of a seed. It shrinks a failure and saves it as a regression file. kafkatest.Fuzz and
// lockstep test differ only in how they run the test once.
//
// Real clients are not deterministic. So a fault is tied to a request ("the third Produce") and
// not to a time, and every conclusion rests on several runs.
package appfuzz

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Properties are the settings of every cluster, unless the user sets the key: elections, failover
// and group protocols are Apache Kafka's, and records with old timestamps stay.
func Properties() []string {
	return []string{
		schedule.KeyRecoveryRule + "=" + config.RuleKafka,
		"broker.fast.failover.enable=false",
		"group.coordinator.rebalance.protocols=classic,consumer,streams",
		"log.retention.ms=-1",
		"log.retention.check.interval.ms=300000",
	}
}

// Test runs the user's test once against a fresh cluster, and stops that cluster before it
// returns. An error means that the test could not be run, and ends the search.
type Test func(ctx context.Context, t Trial) (Outcome, error)

// Trial is what one run needs.
type Trial struct {
	Seed     uint64         // of the cluster
	Observer serve.Observer // of the cluster; it injects the faults
	Timeout  time.Duration
	// WaitTimeout is the default timeout of the cluster's waits. It outlasts the faults.
	WaitTimeout time.Duration
}

// Outcome is how one run ended.
type Outcome struct {
	Failure   string // one line; empty if the test passed
	TimedOut  bool
	Output    string
	Took      time.Duration // by the test's clock
	Recording *schedule.Schedule
}

// Options configure a search.
type Options struct {
	Name         string // of the test, for the comment in a regression file
	FirstSeed    uint64
	Seeds        uint64
	Workers      int
	LongestFault time.Duration
	Timeout      time.Duration // of one run; 0: derived from the runs without faults
	ShrinkFor    time.Duration // by the wall clock; 0: do not shrink
	Repeats      int           // runs that measure how often a failure reproduces
	Files        []File        // regression files, which run before the seeds
	Dir          string        // for a new regression file
	Progress     func(Event)   // called by one goroutine at a time; may be nil
}

// Event reports progress.
type Event struct {
	Text     string
	IsDetail bool // about a single run that passed
}

// firstTimeout limits a run if nothing is known about the test's duration.
const firstTimeout = 10 * time.Minute

// search is one call of Search.
type search struct {
	Options
	test   Test
	usual  time.Duration // the longest run without faults; 0 if there was none
	result Result
}

// run is a finished run.
type run struct {
	Outcome
	plan     Plan
	injected []Step // the steps of plan whose faults began
	activity *activity
}

func (r *run) failed() bool { return r.Failure != "" }

// Search runs the test without faults, then with the regression files, then with the seeds, up to
// the first failure. If ctx ends, it returns what is known by then.
func Search(ctx context.Context, test Test, o Options) (*Result, error) {
	s := &search{Options: o, test: test}
	s.result.Verdict, s.result.Injected = Passed, map[string]int{}
	err := s.all(ctx)
	if ctx.Err() != nil && (err == nil || errors.Is(err, ctx.Err())) {
		if err = nil; s.result.Verdict == Passed {
			s.result.Verdict = Interrupted
		}
	}
	return &s.result, err
}

func (s *search) all(ctx context.Context) error {
	profile, err := s.baseline(ctx)
	if err != nil || s.result.Failure != nil {
		return err
	}
	for _, f := range s.Files {
		if err := s.replay(ctx, f); err != nil || s.result.Failure != nil {
			return err
		}
	}
	if s.Seeds == 0 {
		return nil
	}
	if len(profile) == 0 {
		return fmt.Errorf("the test passed, but no client produced, consumed or committed, so "+
			"there is nothing to inject faults into: check that the application uses this "+
			"cluster's brokers, and that its client id does not start with %q", sparedPrefix)
	}
	found, err := s.seeds(ctx, profile)
	if found == nil {
		return err
	}
	return s.triage(ctx, found)
}

// baseline runs the test without faults. Two runs show which client ids are stable, and whether
// parallel runs disturb each other.
func (s *search) baseline(ctx context.Context) (profile, error) {
	s.report(false, "running the test twice without faults")
	var seen []*activity
	var usual time.Duration
	err := s.each(ctx, 2, same(Plan{Seed: s.FirstSeed}), func(r *run) bool {
		if r.failed() {
			s.fail(FailsWithoutFaults, r)
		}
		seen, usual = append(seen, r.activity), max(usual, r.Took, time.Millisecond)
		return !r.failed()
	})
	if err != nil || s.result.Failure != nil {
		return nil, err
	}
	s.usual = usual
	return newProfile(seen[0], seen[1]), nil
}

// replay runs a regression file as often as the file says.
func (s *search) replay(ctx context.Context, f File) error {
	s.report(false, "replaying %s", f.Name)
	complete := false
	err := s.each(ctx, uint64(f.Runs), same(f.Plan), func(r *run) bool {
		if complete = complete || len(r.injected) == len(f.Steps); r.failed() {
			s.fail(Failed, r)
			s.result.Failure.File, s.result.Failure.IsRegression = f.Name, true
		}
		return !r.failed()
	})
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	if s.result.Failure == nil {
		s.result.Replayed++
		if !complete {
			s.result.Outdated = append(s.result.Outdated, f.Name)
		}
	}
	return nil
}

// seeds returns the first run that fails; nil if all pass.
func (s *search) seeds(ctx context.Context, p profile) (found *run, err error) {
	plan := func(i uint64) Plan { return p.draw(s.FirstSeed+i, s.LongestFault) }
	err = s.each(ctx, s.Seeds, plan, func(r *run) bool {
		for _, step := range r.injected {
			s.result.Injected[step.kind()]++
		}
		if r.failed() {
			found = r
			s.report(false, "seed %d failed with %s: %s", r.plan.Seed,
				count(len(r.injected), "fault"), r.Failure)
			return false
		}
		s.result.Seeds++
		s.report(true, "seed %d passed with %s in %s (%d of %d)", r.plan.Seed,
			count(len(r.injected), "fault"), r.Took.Round(time.Millisecond), s.result.Seeds, s.Seeds)
		return true
	})
	return found, err
}

func same(p Plan) func(uint64) Plan { return func(uint64) Plan { return p } }

// each runs n plans, Workers at a time, and passes the runs to take, one at a time. When take
// returns false, each cancels the other runs and waits for them.
func (s *search) each(ctx context.Context, n uint64, plan func(uint64) Plan,
	take func(*run) bool) error {
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	var (
		mu      sync.Mutex
		workers sync.WaitGroup
		next    uint64
		failure error
		isTaken bool // take has seen all that it wants
	)
	for range min(uint64(s.Workers), n) {
		workers.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			for next < n && running.Err() == nil {
				p := plan(next)
				next++
				mu.Unlock()
				r, err := s.once(running, p)
				mu.Lock()
				if running.Err() != nil {
					return // a cancelled run proves nothing
				}
				s.result.Runs++
				if failure = err; err != nil || !take(r) {
					isTaken = true
					cancel()
				}
			}
		})
	}
	workers.Wait()
	if isTaken {
		return failure
	}
	return ctx.Err()
}

func (s *search) once(ctx context.Context, p Plan) (*run, error) {
	in := newInjector(p)
	t := Trial{Seed: p.Seed, Observer: in, Timeout: s.timeout(p), WaitTimeout: time.Minute}
	for _, step := range p.Steps {
		t.WaitTimeout += step.Fault.For
	}
	out, err := s.test(ctx, t)
	if err = cmp.Or(err, in.err); err != nil {
		return nil, err
	}
	return &run{Outcome: out, plan: p, injected: in.injected, activity: &in.activity}, nil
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

func (s *search) fail(v Verdict, r *run) {
	s.result.Verdict = v
	s.result.Failure = &Failure{
		Seed: r.plan.Seed, Reason: r.Failure, Output: tail(r.Output), Faults: []string{},
		recording: r.Recording,
	}
	for _, step := range r.injected {
		s.result.Failure.Faults = append(s.result.Failure.Faults, step.String())
	}
}

func (s *search) report(isDetail bool, format string, args ...any) {
	if s.Progress != nil {
		s.Progress(Event{fmt.Sprintf(format, args...), isDetail})
	}
}
