package run

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Checker is a property that runs are checked for, with the workload that it needs.
type Checker struct {
	Name     string // letters, digits, '.', '_' and '-'
	Compares string // one sentence for `promises --checkers`; may be empty
	// Start is called once per run, before the nodes start. Runs are parallel, so a checker keeps
	// its state in variables of Start. It must be deterministic: no goroutine, clock or map order.
	Start func(c *Check)
}

// Check is one checker in one run.
type Check struct {
	run      *run
	hooks    *hooks
	name     string
	compared int64
	hasAudit bool // it has called AtEnd
}

// WithCheckers returns a copy of s that runs the checkers, in addition to those that s has. It
// also gives their code to the checkers that a parsed schedule names.
func WithCheckers(s *schedule.Schedule, checkers ...Checker) *schedule.Schedule {
	s = s.Clone()
	for _, c := range checkers {
		custom := schedule.CustomChecker{Name: c.Name, Code: c}
		i := slices.IndexFunc(s.Checkers, func(x schedule.CustomChecker) bool { return x.Name == c.Name })
		if i < 0 {
			s.Checkers = append(s.Checkers, custom)
		} else {
			s.Checkers[i] = custom
		}
	}
	return s
}

// OnEvent calls f for each event of each node. The node is in the middle of a step then; OnTurn
// sees a consistent state. The event is valid during the call.
func (c *Check) OnEvent(f func(node int32, e *event.Event)) {
	c.onObservation(func(o *check.Observation) { f(o.Node, o.Event) })
}

func (c *Check) onObservation(f func(o *check.Observation)) {
	c.hooks.onEvent = append(c.hooks.onEvent, f)
}

// OnTurn calls f after each step of a node or client. A run has tens of thousands of steps.
func (c *Check) OnTurn(f func(node int32)) {
	c.hooks.onTurn = append(c.hooks.onTurn, f)
}

// AtEnd calls f when the faults have ended, the cluster has recovered and the clients are idle.
func (c *Check) AtEnd(f func()) {
	c.hooks.atEnd, c.hasAudit = append(c.hooks.atEnd, f), true
}

// Go adds a client that runs f while faults are injected, concurrently with all other clients.
// Only Start may call it. The run waits for f to return.
func (c *Check) Go(f func(w *Workload)) { c.run.judge.workloads.add(c.run, c.name, f) }

// Expect counts one comparison. If ok is false, the run ends with a violation of this checker.
// `explain` focuses on a partition or record that the message names, as in orders-2@1841.
func (c *Check) Expect(ok bool, format string, args ...any) {
	c.compared++
	if !ok && len(c.run.result.Violations) == 0 && !c.run.judge.isForked() {
		c.run.Report(Violation{ // without a first cause, shrinking tells failures apart by the text
			Promise: c.name, Checker: c.name, Text: c.name + " broken: " + fmt.Sprintf(format, args...),
			Seq: c.run.world.Cause(), T: c.run.world.Now(),
		})
	}
}

// Cluster gives read access to the nodes, their metadata, logs and disks.
func (c *Check) Cluster() *cluster.Cluster { return c.run.cluster }

// Now is the simulated time since the run began.
func (c *Check) Now() time.Duration { return time.Duration(c.run.world.Now()) }

// HasLostRecords reports whether the run has lost committed records as its configuration allows,
// for example in an unclean election. A property that needs durable records does not hold then.
func (c *Check) HasLostRecords() bool { return len(c.run.judge.state.Losses()) > 0 }

// hooks are the functions that the checkers of a run have registered.
type hooks struct {
	onEvent []func(o *check.Observation)
	onTurn  []func(node int32)
	atEnd   []func()
}

func (h *hooks) observe(o *check.Observation) {
	for _, f := range h.onEvent {
		f(o)
	}
}

func (h *hooks) afterTurn(node int32) {
	for _, f := range h.onTurn {
		f(node)
	}
}

func (h *hooks) end() {
	for _, f := range h.atEnd {
		f()
	}
}

// ValidateCheckers reports why the custom checkers of s cannot run; nil if they can.
func ValidateCheckers(s *schedule.Schedule) error {
	for _, custom := range s.Checkers {
		if err := schedule.ValidateCheckerName(custom.Name); err != nil {
			return err
		}
		switch c, hasCode := custom.Code.(Checker); {
		case isReserved(custom.Name):
			return fmt.Errorf("checker name %q is reserved for a built-in checker or verdict", custom.Name)
		case !hasCode:
			return fmt.Errorf("this program has no checker %q: run the schedule with the program "+
				"that defines it", custom.Name)
		case c.Start == nil:
			return fmt.Errorf("checker %q has no Start function", custom.Name)
		}
	}
	return nil
}

// isReserved reports whether a result could confuse the name with one of the simulator's own.
func isReserved(name string) bool {
	return name == "invariant" || slices.Contains(VerdictNames, name) ||
		slices.ContainsFunc(judge.Rows(), func(r judge.Row) bool { return r.Name == name }) ||
		slices.ContainsFunc(Promises(), func(p Promise) bool { return p.ID == name })
}

// startCheckers starts the built-in checkers, then those of the schedule.
func (j *monitor) startCheckers() {
	if j.state == nil {
		return
	}
	for _, b := range builtIns() {
		c := &Check{run: j.run, hooks: &j.untilFork}
		if b.outlivesFork {
			c.hooks = &j.always
		}
		b.start(j, c)
	}
	for _, custom := range j.run.schedule.Checkers {
		c := &Check{run: j.run, hooks: &j.untilFork, name: custom.Name}
		j.custom = append(j.custom, c)
		custom.Code.(Checker).Start(c)
	}
}

// hasCustomAudit reports whether a custom checker needs the end of the run.
func (j *monitor) hasCustomAudit() bool {
	return slices.ContainsFunc(j.custom, func(c *Check) bool { return c.hasAudit })
}
