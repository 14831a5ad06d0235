// Package rest checks background work at the end of a run (I46): no periodic task has stopped.
//
// A task with an armed timer passes without a run, which would rightly do the work that has become
// due since the last one. One more run of any other task must change nothing, not even a timer.
// The rule needs no deadline, and it holds after any fault.
//
// It cannot see a task that is late or skips a part of its work. The core's unit tests cover those.
package rest

import (
	"github.com/lockstep/lockstep/internal/base/periodic"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Loop is the loop of one process. It collects the tasks that the core declares.
type Loop struct {
	*virtual.Node
	tasks []periodic.Task
}

// AddTask implements periodic.Registry.
func (l *Loop) AddTask(t periodic.Task) { l.tasks = append(l.tasks, t) }

// Check applies the rule to a process that serves. The caller must be between two turns.
func (l *Loop) Check(ledger *judge.Ledger) {
	for _, t := range l.tasks {
		if check := ledger.Compare(judge.I46); !isArmed(t.Timer()) && l.wouldChange(t) {
			check.Fail("P9", "its timer was not armed at "+judge.Seconds(l.Now()),
				"node %d has stopped its periodic task %q, though one more run has work to do",
				l.ID(), t.Name)
			return
		}
	}
}

func isArmed(t periodic.Timer) bool {
	return t != nil && t.(interface{ IsArmed() bool }).IsArmed()
}

// wouldChange reports whether one more run of a task without an armed timer changes anything.
func (l *Loop) wouldChange(t periodic.Task) bool {
	if t.Run == nil {
		return t.IsBetweenRuns() // each run of such a task arms its timer
	}
	// Between turns, each timer, deferred call, write and message adds an event to the world.
	before := l.World().Seq()
	t.Run()
	return l.World().Seq() != before
}
