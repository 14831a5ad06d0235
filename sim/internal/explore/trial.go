package explore

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// trial is the scene with some choices.
type trial struct {
	choices []choice // in the order of time
	// path has the index of each choice in the listing of the run without it. A fault leaves the run
	// before it unchanged, so the choice has the same index in the listing of its own run.
	path []int

	damage *schedule.Fault // in place of choices; may be nil
}

// with returns the trial with one more choice.
func (t trial) with(index int, c choice) trial {
	return trial{append(slices.Clip(t.choices), c), append(slices.Clip(t.path), index), nil}
}

const labelPrefix = "explore/"

func label(i int) string { return fmt.Sprint(labelPrefix, i+1) }

// schedule returns the trial as an ordinary schedule.
func (t trial) schedule(scene *schedule.Schedule) *schedule.Schedule {
	s, w := scene.Clone(), scene.Window
	s.Window, s.Expected = schedule.Window{}, schedule.Expected{}
	// The new faults wait before the scene's faults of the same instant cause events.
	at := slices.IndexFunc(s.Faults, func(f schedule.Fault) bool { return f.At >= w.At })
	if at < 0 {
		at = len(s.Faults)
	}
	for i := range t.choices {
		s.Faults = slices.Insert(s.Faults, at+i, t.choices[i].fault(label(i), w))
	}
	if t.damage != nil {
		s.Faults = slices.Insert(s.Faults, at, *t.damage)
		if t.damage.State == schedule.NodeRunning && s.Options.Property(config.KeyVerifyFetches) == "" {
			s.Options.Properties = append(s.Options.Properties, config.KeyVerifyFetches+"=true")
		}
	}
	return s
}

// outcome is what the run of a trial has shown.
type outcome struct {
	trial   trial
	result  *run.Result
	listing *listing
	// isRefused says that the last fault did not happen, because no promise would survive it.
	isRefused bool
	next      []int // the choices of the listing that can be added to the trial
}

// play runs a trial. Only the scene's own run lists crash points.
func (s *Search) play(t trial, o run.RunOptions) *outcome {
	l := &listing{kinds: s.Kinds, window: s.Scene.Window}
	out := &outcome{trial: t, listing: l}
	o, find := l.watch(o), out.findNext
	if t.damage != nil {
		o.Event, o.Sent, find = nil, nil, out.findDamage
	} else if len(t.choices) == 0 {
		l.images = s.Images
	}
	o.Interrupted = s.Interrupted
	out.result = run.Run(t.schedule(s.Scene), o)
	if v := out.result.Verdict(); v == run.Passed || v == run.Inconclusive {
		out.result.Bug = find()
	}
	return out
}

// findNext finds the choices after the trial's last one. It returns an error text if that one has
// not happened where the shorter trial listed it: the search would not cover what it reports.
func (o *outcome) findNext() string {
	n, all := len(o.trial.choices), o.listing.choices
	if n == 0 {
		for i := range all {
			o.next = append(o.next, i)
		}
		return ""
	}
	last, index := &o.trial.choices[n-1], o.trial.path[n-1]
	strike := o.listing.strike(label(n - 1))
	if strike == nil || strike.Began != last.point.at ||
		last.image == 0 && (index >= len(all) || all[index] != *last) {
		return fmt.Sprintf("the fault %s did not begin at its point, at %s", label(n-1),
			time.Duration(last.point.at))
	}
	if o.isRefused = strike.Refused; o.isRefused || last.image > 0 {
		return ""
	}
	for i := index + 1; i < len(all); i++ {
		isExcluded := func(c choice) bool { return c.excludes(&all[i]) }
		if !slices.ContainsFunc(o.trial.choices, isExcluded) {
			o.next = append(o.next, i)
		}
	}
	return ""
}

// Text returns the schedule of a run as a file, with its outcome for replay to compare.
func Text(r *run.Result) string {
	s := *r.Schedule
	s.Build, s.Expected = schedule.Build(), r.Expected()
	if r.Verdict() == run.Broken {
		s.Expected = schedule.Expected{}
	}
	return fmt.Sprintf("# %s\n%s", strings.ReplaceAll(r.Reason(), "\n", " "), &s)
}
