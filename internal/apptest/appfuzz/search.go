// Package appfuzz runs an application's test many times, each time against a fresh cluster. A sweep
// tries each fault at each request, and seeds then mix faults at random. It shrinks a failure and
// saves it as a regression file. kafkatest.Fuzz and lockstep test differ only in how they run the
// test once.
//
// Real clients are not deterministic. So a fault is tied to a request ("the third Produce") and
// not to a time, and every conclusion rests on several runs.
package appfuzz

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/lockstep/lockstep/core/config"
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

// Options configure a search.
type Options struct {
	Name         string // of the test, for the comment in a regression file
	FirstSeed    uint64
	Seeds        uint64
	SweepFor     time.Duration // by the wall clock; 0: no sweep
	Workers      int
	MostWorkers  int // while the runs are idle; see Status
	LongestFault time.Duration
	Timeout      time.Duration // of one run; 0: derived from the runs without faults
	ShrinkFor    time.Duration // by the wall clock; 0: do not shrink
	Repeats      int           // runs that measure how often a failure reproduces
	Files        []File        // regression files, which run before the seeds
	Dir          string        // for a new regression file
	Progress     func(Event)   // called by one goroutine at a time; may be nil

	OutageFor       time.Duration // the duration of an outage, if it exceeds LongestFault
	Without         []string      // kinds of fault that neither the seeds nor the sweep have
	RunsApplication bool          // the test calls Trial.Attach
	ChecksAtEnd     bool          // a run that fails skips a check of what its earlier points have done
	KeepGoing       bool          // all files and seeds run, also after a failure
}

// DefaultOutage outlasts the default session and request timeouts of Kafka's clients.
const DefaultOutage = time.Minute

// check finds options and regression files that no run can follow.
func (o *Options) check() error {
	for _, f := range o.Files {
		for _, step := range f.Steps {
			if step.needsApplication() && !o.RunsApplication && !f.IsKnown {
				return fmt.Errorf("%s: %s needs lockstep test --app", f.Name, step.Own)
			}
		}
	}
	return checkKinds(o.Without)
}

// Event reports progress.
type Event struct {
	Text     string
	IsDetail bool // about a single run that passed, or about a wait
}

// firstTimeout limits a run if nothing is known about the test's duration.
const firstTimeout = 10 * time.Minute

// search is one call of Search.
type search struct {
	Options
	test   Test
	usual  time.Duration // the longest run without faults; 0 if there was none
	habits Habits
	known  []knownCause
	spared []Step // after which the sweep has shown a known bug; see withoutErrorsOf
	result Result
	status statusBoard

	ended        func() error // is not nil after an interrupt
	interruption sync.Once

	mu         sync.Mutex // for Progress and the rest
	dirs       []string   // of failed runs
	reportedAt time.Time
}

// Search runs the test without faults, then with the regression files, the sweep and the seeds, up
// to the first failure unless KeepGoing is set. If ctx ends, it returns what is known by then.
func Search(ctx context.Context, test Test, o Options) (*Result, error) {
	s := &search{Options: o, test: test, status: statusBoard{workers: o.Workers}, ended: ctx.Err}
	s.result = Result{Verdict: Passed, Injected: map[string]int{}, Known: map[string]int{}}
	s.result.Exits = map[string]int{}
	err := o.check()
	if err == nil {
		err = s.watched(ctx)
	}
	if n := s.result.Missed; n > 0 {
		s.result.warn("missed-signals", "%s of instances did not begin, because the sender of the "+
			"request was no process of --app; signals do not reach a container", count(n, "fault"))
	}
	for _, dir := range s.dirs {
		if !slices.ContainsFunc(s.result.Failures(), func(f *Failure) bool { return f.Dir == dir }) {
			_ = os.RemoveAll(dir) // it is temporary
		}
	}
	if ctx.Err() != nil && (err == nil || errors.Is(err, ctx.Err())) {
		if err = nil; s.result.Verdict == Passed {
			s.result.Verdict = Interrupted
		}
	}
	return &s.result, err
}

// watched keeps the user informed during the search.
func (s *search) watched(ctx context.Context) error {
	watching, end := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { s.breakSilences(watching) })
	defer watcher.Wait()
	defer end()
	return s.all(ctx)
}

func (s *search) all(ctx context.Context) error {
	for _, f := range s.Files {
		if f.IsKnown {
			s.known = append(s.known, f.knownCauses()...)
			s.result.Known[f.Name] = 0
		}
	}
	seen, err := s.baseline(ctx)
	if err != nil || s.result.Failure != nil {
		return err
	}
	for _, f := range s.Files {
		if f.IsKnown {
			continue
		}
		if err := s.replay(ctx, f); err != nil || s.result.Failure != nil && !s.KeepGoing {
			return err
		}
	}
	if s.Seeds == 0 && s.SweepFor == 0 {
		return nil
	}
	profile := newProfile(seen[0], seen[1])
	if !profile.hasWork() {
		return fmt.Errorf("the test passed, but no client produced, consumed or committed, so "+
			"there is nothing to inject faults into: check that the application uses this "+
			"cluster's brokers, and that its client id does not start with %q", sparedPrefix)
	}
	if s.SweepFor > 0 {
		if err := s.sweep(ctx, seen[0], profile); err != nil || s.hasEnded() {
			return err
		}
	}
	if s.Seeds == 0 {
		return nil
	}
	return s.seeds(ctx, seen[0], profile)
}

// hasEnded reports whether a failure ends the search. A listed bug of a library does not.
func (s *search) hasEnded() bool {
	return s.result.Verdict == FailsWithoutFaults || !s.KeepGoing &&
		slices.ContainsFunc(s.result.Failures(), func(f *Failure) bool { return f.KnownBug == nil })
}

// baseline runs the test without faults. Two runs show which client ids are stable, and whether
// parallel runs disturb each other.
func (s *search) baseline(ctx context.Context) (seen []*activity, err error) {
	s.report(false, "running the test twice without faults")
	var usual time.Duration
	habits := Habits{Commits: true}
	do := func(ctx context.Context, i uint64) (*run, error) {
		return s.once(ctx, "a run without faults", Plan{Seed: s.FirstSeed},
			Purpose{IsBaseline: true, IsFirst: i == 0})
	}
	err = s.each(ctx, 2, do, func(r *run) bool {
		if r.failed() {
			s.fail(FailsWithoutFaults, r)
		}
		seen, usual = append(seen, r.activity), max(usual, r.Took, time.Millisecond)
		habits = Habits{
			habits.Commits && r.Commits, habits.ReadsFromPast || r.ReadsFromPast,
			habits.Stalls || r.Stalls,
		}
		s.result.addWarnings(r)
		return !r.failed()
	})
	s.usual, s.habits = usual, habits
	return seen, err
}

// replay runs a regression file as often as the file says.
func (s *search) replay(ctx context.Context, f File) error {
	s.report(false, "replaying %s, up to %s", f.Name, count(f.Runs, "time"))
	hasFailed, mostFaults := false, 0
	err := s.each(ctx, uint64(f.Runs), s.inTurn(f.Name, Purpose{}, f.Plan), func(r *run) bool {
		s.result.addRun(r)
		mostFaults, hasFailed = max(mostFaults, len(r.injected)), r.failed()
		if hasFailed && !s.acceptsBug(r) {
			failure := s.fail(Failed, r)
			failure.File, failure.IsRegression = f.Name, true
		}
		return !hasFailed
	})
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", f.Name, err)
	case hasFailed:
		return nil
	case mostFaults == 0:
		s.result.warn("outdated-file", "%s has tested nothing: none of its faults hit a request", f.Name)
	case mostFaults < len(f.Steps):
		s.result.warn("outdated-file", "%s may be outdated: one of its faults hit no request", f.Name)
	}
	if mostFaults < len(f.Steps) {
		s.result.Outdated = append(s.result.Outdated, f.Name)
	}
	if mostFaults > 0 {
		s.result.Replayed++
	}
	return nil
}

// fail adds a failure to the result. One without faults becomes the first, and decides the verdict.
func (s *search) fail(v Verdict, r *run) *Failure {
	f := &Failure{
		Seed: r.plan.Seed, Reason: r.Failure, Output: tail(r.Output), Faults: []string{},
		Restarts: len(r.Exits), Exits: r.Exits, Refused: r.Refused, Dir: r.Dir,
		KnownBug: r.bug, Sweep: s.result.Sweep, isFlaky: s.usual > 0, outcome: r.Outcome,
		cause: cause{symptom: r.symptom(), steps: r.injected},
	}
	if r.point != nil {
		f.Point = r.point.String()
	}
	for _, step := range r.injected {
		f.Faults = append(f.Faults, step.String())
	}
	all := append(s.result.Failures(), f)
	if v == FailsWithoutFaults {
		all = append([]*Failure{f}, s.result.Failures()...)
	}
	if s.result.Verdict != FailsWithoutFaults {
		s.result.Verdict = v
	}
	s.result.Failure, s.result.Further = all[0], all[1:]
	return f
}

func (s *search) report(isDetail bool, format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reportedAt = time.Now(); s.Progress != nil {
		s.Progress(Event{fmt.Sprintf(format, args...), isDetail})
	}
}
