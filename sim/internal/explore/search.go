// Package explore runs every combination of a few faults in the window of a scene, and every crash
// point of its disk writes.
//
// The state of a run cannot be copied, so each combination is an ordinary schedule that runs from
// the start. Its run lists the choices for one more fault. The search keeps no frontier: it runs
// the shorter combinations again to enumerate the longer ones, so a position is all that it needs
// to resume. Results count in the order of that enumeration, whatever the number of workers.
//
// # Damaged files
//
// After the damage, the node starts and leads all its partitions, and consumers read everything
// again and look up each timestamp. A running node does that before and after a restart, with
// log.fetch.verify.enable=true. A run passes if clients get right answers, the other nodes keep
// their records, and the node's logs are whole again within half the time to settle. The node may
// stop only for meta.properties or quorum-state, with an error that names the file; the operator
// then restores it. Until the repair, the checkers pass over the node's own files and caches
// (file-damaged). They do not require it to rewrite an index or a snapshot that harms no client.
package explore

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// DefaultImages is how many disk images a search runs per crash point, unless the user chooses.
const DefaultImages = 4

// Search is what to run.
type Search struct {
	Scene  *schedule.Schedule // from Stage
	Faults int                // the bound
	Kinds  []schedule.Kind    // some of Kinds, in that order
	Images int                // per crash point; 0 leaves the crash points out

	Damage bool     // damage every file when the window opens, in place of all the above
	Sample int      // of the damages; 0: all
	Only   []string // some of Damages; empty: all

	Workers     int
	Interrupted func() bool  // may be nil; called concurrently
	Progress    func(*Level) // called after each run, on the caller's goroutine; may be nil
}

// Stage returns a copy of a schedule with the defaults of its window, or why it is no scene.
func Stage(s *schedule.Schedule) (*schedule.Schedule, error) {
	s = s.Clone()
	w, o := &s.Window, &s.Options
	w.For, w.Outage = cmp.Or(w.For, o.For-w.At), cmp.Or(w.Outage, 2*o.Cluster.Session)
	switch {
	case o.Live.On():
		return nil, errors.New("a recording of live clients cannot be explored: its clients do " +
			"not react to new faults")
	case w.At >= o.For || w.For > o.For-w.At:
		return nil, fmt.Errorf("the window, at=%s for=%s, must end within the main phase of %s",
			w.At, w.For, o.For)
	}
	for i := range s.Faults { // of a schedule that an earlier search wrote
		if f := &s.Faults[i]; strings.HasPrefix(f.Label, labelPrefix) {
			return nil, fmt.Errorf("fault %s: the search needs the labels that begin with %s; "+
				"rename the fault", f.Label, labelPrefix)
		}
	}
	return s, nil
}

// Run continues the search that a state records, breadth first: the scene, one fault, the crash
// points, two faults, and so on. It returns the first run that is a violation or broken, or nil.
// The state does not count that run, so a resumed search finds it again.
func (s *Search) Run(state *State) (failure *run.Result, err error) {
	if s.Damage {
		return s.runDamages(state)
	}
	scene := s.play(trial{}, run.RunOptions{})
	switch scene.result.Verdict() {
	case run.Interrupted:
		return nil, nil
	case run.Violated, run.Broken, run.Inconclusive:
		return scene.result, nil
	}
	if err := state.begin(s, scene); err != nil {
		return nil, err
	}
	for level := range state.levels(s.Faults) {
		trials := s.extensions(scene, level.Faults, level.Last)
		if level.AtCrashPoints {
			trials = crashes(scene, level.Last)
		}
		switch failure := s.complete(level, trials); {
		case failure != nil:
			return failure, nil
		case level.IsComplete():
		case s.isInterrupted():
			return nil, nil
		default:
			return nil, fmt.Errorf("%s: %w: %d schedules were listed, and then %d", level,
				ErrNondeterministic, level.Schedules, level.Done)
		}
	}
	return nil, nil
}

// ErrNondeterministic says that two runs of one schedule had different choices.
var ErrNondeterministic = errors.New("the runs are not deterministic")

func (s *Search) isInterrupted() bool { return s.Interrupted != nil && s.Interrupted() }

// crashes yields the trials of the scene's crash points that come after a path.
func crashes(scene *outcome, after []int) iter.Seq[trial] {
	return func(yield func(trial) bool) {
		for i, c := range scene.listing.crashes {
			if t := scene.trial.with(i, c); slices.Compare(t.path, after) > 0 && !yield(t) {
				return
			}
		}
	}
}

// extensions yields the trials that extend a run to so many faults and come after a path, in the
// order of their paths.
func (s *Search) extensions(scene *outcome, faults int, after []int) iter.Seq[trial] {
	world := virtual.New(0)
	var extend func(parent *outcome, yield func(trial) bool) bool
	extend = func(parent *outcome, yield func(trial) bool) bool {
		for _, i := range parent.next {
			t := parent.trial.with(i, parent.listing.choices[i])
			order := slices.Compare(t.path, after[:min(len(t.path), len(after))])
			switch {
			case len(t.path) == faults:
				if order > 0 && !yield(t) {
					return false
				}
			case order >= 0:
				child := s.play(t, run.RunOptions{World: world})
				if child.result.Interrupted || !extend(child, yield) {
					return false
				}
			}
		}
		return true
	}
	return func(yield func(trial) bool) { extend(scene, yield) }
}

// complete runs trials and counts them in their level, up to the first failure or an interruption.
func (s *Search) complete(level *Level, trials iter.Seq[trial]) (failure *run.Result) {
	if level.IsComplete() {
		return nil
	}
	for out := range s.playAll(trials) {
		switch out.result.Verdict() {
		case run.Interrupted:
			return nil
		case run.Violated, run.Broken:
			if !s.Damage || out.result.Verdict() == run.Broken {
				return out.result
			}
		}
		level.count(out)
		if s.Progress != nil {
			s.Progress(level)
		}
	}
	return nil
}

// playAll runs trials in parallel, and yields their outcomes in the order of the trials.
func (s *Search) playAll(trials iter.Seq[trial]) iter.Seq[*outcome] {
	type job struct {
		trial trial
		done  chan *outcome
	}
	return func(yield func(*outcome) bool) {
		workers := max(s.Workers, 1)
		jobs, inOrder, stop := make(chan job), make(chan job, 8*workers), make(chan struct{})
		var running sync.WaitGroup
		defer running.Wait()
		defer close(stop)
		running.Go(func() {
			defer close(jobs)
			defer close(inOrder)
			for t := range trials {
				j := job{t, make(chan *outcome, 1)}
				select {
				case inOrder <- j:
					jobs <- j
				case <-stop:
					return
				}
			}
		})
		for range workers {
			running.Go(func() {
				o := run.RunOptions{World: virtual.New(0)}
				for j := range jobs {
					j.done <- s.play(j.trial, o)
				}
			})
		}
		for j := range inOrder {
			if !yield(<-j.done) {
				return
			}
		}
	}
}
