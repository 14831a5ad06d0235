package run

import (
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/checkers/replication"
)

// builtIn is a group of the rows of sim/internal/judge that share one model of the run. It
// registers with a Check as a custom checker does. Clients and faults call the other rows.
type builtIn struct {
	start        func(j *monitor, c *Check)
	outlivesFork bool // it also runs after the excuse metadata-forked
}

// builtIns are in the order in which they see an event.
func builtIns() []builtIn {
	return []builtIn{
		{(*monitor).checkDerivedState, true},
		{(*monitor).checkMetadataCopies, true},
		{(*monitor).checkLogs, false},
		{(*monitor).checkController, false},
		{(*monitor).checkTxnCoordinators, false},
		{(*monitor).checkCoordinatorCauses, false},
		{(*monitor).checkTier, false},
		{(*monitor).checkTransfers, true},
		{(*monitor).checkFetchSessions, true},
		{(*monitor).checkHistory, false},
		{(*monitor).checkProgress, false},
		{(*monitor).checkOutages, false},
		{(*monitor).checkTasks, false},
	}
}

func (j *monitor) checkDerivedState(c *Check) {
	c.onObservation(j.derived.Observe)
	c.OnTurn(func(node int32) { j.derived.AfterTurn(node, j.run.world.Now()) })
	c.AtEnd(func() { j.reportAll(j.derived.AtEnd(j.run.world.Now())) })
}

func (j *monitor) checkMetadataCopies(c *Check) {
	c.onObservation(j.copies.Observe)
	c.OnTurn(func(int32) {
		if j.isForked() { // until then, checkLogs collects the violations
			j.report(j.copies.Check())
		}
	})
	c.AtEnd(func() { j.reportAll(j.copies.AtEnd(j.run.world.Now())) })
}

func (j *monitor) checkLogs(c *Check) {
	c.onObservation(j.state.Observe)
	c.OnTurn(func(node int32) { j.report(j.state.AfterTurn(node, j.run.world.Now())) })
	c.AtEnd(func() {
		j.reportAll(j.state.Liveness(j.run.world.Now()))
		j.reportAll(j.state.AtEnd(j.run.world.Now()))
	})
}

func (j *monitor) checkFetchSessions(*Check) {
	j.run.cluster.AuditFetches(func(broker int32, p event.Partition, known, full env.FetchResult) {
		replication.CheckSkipped(j.ledger, broker, p, known, full, j.run.world.Now())
	})
}

func (j *monitor) checkHistory(c *Check) {
	c.AtEnd(func() {
		if j.run.isShared() {
			return
		}
		j.reportAll(j.history.Liveness(j.run.world.Now()))
		j.reportAll(j.history.Judge(j.run.world.Now()))
	})
}

func (j *monitor) checkProgress(c *Check) {
	c.onObservation(func(o *check.Observation) {
		j.run.progress.Observe(o.Node, o.Event, o.T)
		if e := o.Event; e.Kind == event.BecameLeader || e.Kind == event.CoordinatorLoaded {
			j.run.clients.Loads.Observe(e, o.T)
		}
	})
	c.OnTurn(func(int32) { j.run.progress.Look(j.run.world.Now()) })
}

func (j *monitor) checkOutages(c *Check) {
	if a := j.run.availability; a != nil {
		c.AtEnd(a.CheckOutages)
	}
}

func (j *monitor) report(v *Violation) {
	if v != nil {
		j.run.Report(*v)
	}
}

func (j *monitor) reportAll(found []Violation) {
	for _, v := range found {
		j.run.Report(v)
	}
}

// reportHistory reports what the clients' history has shown so far, in a run that will not reach
// its final checks.
func (j *monitor) reportHistory() {
	if j.history != nil && !j.run.isShared() {
		j.reportAll(j.history.Found())
	}
}
