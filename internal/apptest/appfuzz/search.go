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
	"os"
	"slices"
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
	Purpose
	Report func(text string) // tells the user

	injector *injector
}

// Purpose is why a search does a run. The zero value is for a seed or a regression file.
type Purpose struct {
	IsBaseline  bool // it has no faults, and the test has not passed yet
	IsFirst     bool // of the search
	IsRepeat    bool // another run has failed, and this one shrinks or measures that failure
	IsShrinking bool // it is a repeat, and its failure is no result yet
}

// Attach has an Application begin the faults of instances. The test calls it before the cluster
// starts.
func (t Trial) Attach(a Application) { t.injector.application = a }

// Begun is how many faults have begun. The test calls it on the simulation's loop.
func (t Trial) Begun() int { return len(t.injector.injected) }

// Outcome is how one run ended.
type Outcome struct {
	Failure string // one line; empty if the test passed
	// Symptom is equal for failures that are alike. Default: Failure without its numbers.
	Symptom   string
	Output    string        // up to MaxKept bytes
	Took      time.Duration // by the test's clock
	Recording *schedule.Schedule
	Reporter  Reporter // may be nil

	// The rest is about an application.
	Dir              string // of the run; the search removes it unless it reports the run
	Exits            []Exit
	Records, Refused int // in the input; those of them that no instance has acknowledged
	Missed           int // faults that did not begin, because no signal would have had an effect
}

// Exit is the end of an instance that no fault has caused.
type Exit struct {
	Instance string `json:"instance"`
	Reason   string `json:"reason"`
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

	OutageFor       time.Duration // the duration of an outage, if it exceeds LongestFault
	Without         []string      // kinds of fault that seeds do not draw
	RunsApplication bool          // the test calls Trial.Attach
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
	IsDetail bool // about a single run that passed
}

// firstTimeout limits a run if nothing is known about the test's duration.
const firstTimeout = 10 * time.Minute

// search is one call of Search.
type search struct {
	Options
	test   Test
	usual  time.Duration // the longest run without faults; 0 if there was none
	known  []knownCause
	result Result

	mu   sync.Mutex // for Progress and dirs
	dirs []string   // of failed runs
}

// run is a finished run.
type run struct {
	Outcome
	plan     Plan
	injected []Step // the steps of plan whose faults began
	activity *activity
	redraws  int // earlier runs of its seed, in which no fault began
}

func (r *run) failed() bool { return r.Failure != "" }

// Search runs the test without faults, then with the regression files, then with the seeds, up to
// the first failure unless KeepGoing is set. If ctx ends, it returns what is known by then.
func Search(ctx context.Context, test Test, o Options) (*Result, error) {
	s := &search{Options: o, test: test}
	s.result = Result{Verdict: Passed, Injected: map[string]int{}, Known: map[string]int{}}
	s.result.Exits = map[string]int{}
	err := o.check()
	if err == nil {
		err = s.all(ctx)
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

func (s *search) all(ctx context.Context) error {
	seen, err := s.baseline(ctx)
	if err != nil || s.result.Failure != nil {
		return err
	}
	for _, f := range s.Files {
		if f.IsKnown {
			s.known = append(s.known, knownCause{cause{f.symptom, f.knownText, f.Steps}, f.Name})
			s.result.Known[f.Name] = 0
		}
	}
	for _, f := range s.Files {
		if f.IsKnown {
			continue
		}
		if err := s.replay(ctx, f); err != nil || s.result.Failure != nil && !s.KeepGoing {
			return err
		}
	}
	if s.Seeds == 0 {
		return nil
	}
	profile := newProfile(seen[0], seen[1])
	if !profile.hasWork() {
		return fmt.Errorf("the test passed, but no client produced, consumed or committed, so "+
			"there is nothing to inject faults into: check that the application uses this "+
			"cluster's brokers, and that its client id does not start with %q", sparedPrefix)
	}
	return s.seeds(ctx, seen[0], profile)
}

// baseline runs the test without faults. Two runs show which client ids are stable, and whether
// parallel runs disturb each other.
func (s *search) baseline(ctx context.Context) (seen []*activity, err error) {
	s.report(false, "running the test twice without faults")
	var usual time.Duration
	do := func(ctx context.Context, i uint64) (*run, error) {
		return s.once(ctx, Plan{Seed: s.FirstSeed}, Purpose{IsBaseline: true, IsFirst: i == 0})
	}
	err = s.each(ctx, 2, do, func(r *run) bool {
		if r.failed() {
			s.fail(FailsWithoutFaults, r)
		}
		seen, usual = append(seen, r.activity), max(usual, r.Took, time.Millisecond)
		return !r.failed()
	})
	s.usual = usual
	return seen, err
}

// replay runs a regression file as often as the file says.
func (s *search) replay(ctx context.Context, f File) error {
	s.report(false, "replaying %s, up to %s", f.Name, count(f.Runs, "time"))
	var failure *Failure
	complete := false
	err := s.each(ctx, uint64(f.Runs), s.inTurn(Purpose{}, f.Plan), func(r *run) bool {
		s.result.addRun(r)
		if complete = complete || len(r.injected) == len(f.Steps); r.failed() {
			failure = s.fail(Failed, r)
			failure.File, failure.IsRegression = f.Name, true
		}
		return !r.failed()
	})
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	if failure == nil {
		s.result.Replayed++
		if !complete {
			s.result.Outdated = append(s.result.Outdated, f.Name)
		}
	}
	return nil
}

// runner does the run with a number.
type runner func(ctx context.Context, i uint64) (*run, error)

// inTurn runs some plans in turn.
func (s *search) inTurn(why Purpose, plans ...Plan) runner {
	return func(ctx context.Context, i uint64) (*run, error) {
		return s.once(ctx, plans[i%uint64(len(plans))], why)
	}
}

// each does n runs, Workers at a time, and passes them to take, one at a time. When take returns
// false, each cancels the other runs and waits for them.
func (s *search) each(ctx context.Context, n uint64, do runner, take func(*run) bool) error {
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
				i := next
				next++
				mu.Unlock()
				r, err := do(running, i)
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

func (s *search) once(ctx context.Context, p Plan, why Purpose) (*run, error) {
	in := newInjector(p)
	t := Trial{
		Seed: p.Seed, Observer: in, Timeout: s.timeout(p), WaitTimeout: time.Minute, injector: in,
		Purpose: why, Report: func(text string) { s.report(false, "%s", text) },
	}
	for _, step := range p.Steps {
		t.WaitTimeout += step.Fault.For
	}
	out, err := s.test(ctx, t)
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

// fail adds a failure to the result. One without faults becomes the first, and decides the verdict.
func (s *search) fail(v Verdict, r *run) *Failure {
	f := &Failure{
		Seed: r.plan.Seed, Reason: r.Failure, Output: tail(r.Output), Faults: []string{},
		Restarts: len(r.Exits), Exits: r.Exits, Refused: r.Refused, Dir: r.Dir,
		isFlaky: s.usual > 0, outcome: r.Outcome,
		cause: cause{symptom: r.symptom(), steps: r.injected},
	}
	for _, step := range r.injected {
		f.Faults = append(f.Faults, step.String())
	}
	all := append(s.result.Failures(), f)
	if v == FailsWithoutFaults {
		all = append([]*Failure{f}, s.result.Failures()...)
	}
	s.result.Verdict, s.result.Failure, s.result.Further = v, all[0], all[1:]
	return f
}

func (s *search) report(isDetail bool, format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Progress != nil {
		s.Progress(Event{fmt.Sprintf(format, args...), isDetail})
	}
}
