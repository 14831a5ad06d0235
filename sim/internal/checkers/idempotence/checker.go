// Package idempotence checks the sequence numbers of idempotent producers, in logs and in a
// broker's producer state (I8).
package idempotence

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger *judge.Ledger
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l}
	on := &model.On
	logmodel.Add(&on.After[event.Appended], c.checkSequence)
	logmodel.Add(&on.After[event.RemoteStateRestored], func(r *logmodel.Replica, _ *event.Event) {
		log := c.Open(r)
		c.checkProducerState(r, log, !log.IsRebuilding())
	})
	logmodel.Add(&on.ProducersChanged, func(r *logmodel.Replica, log inspect.Replica) {
		if !r.IsSpared(l, judge.I8) {
			c.checkProducerState(r, log, false)
		}
	})
	logmodel.Add(&on.After[event.BecameLeader], c.checkEarlierProducers)
	logmodel.Add(&on.After[event.Appended], func(r *logmodel.Replica, e *event.Event) {
		if len(r.Slots) == 1 {
			c.checkEarlierProducers(r, e)
		}
	})
	logmodel.Add(&on.Audit, func(r *logmodel.Replica, log inspect.Replica) {
		c.checkProducerState(r, log, true)
	})
	return c
}
