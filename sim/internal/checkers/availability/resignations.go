package availability

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// onResignation (A15) requires that a leader resigns only for a harm of that log.
func (a *Checker) onResignation(node int32, e *event.Event) {
	check, log := a.Ledger.Compare(judge.A15), harm.Log(node, e.Partition)
	if harm.Of(a.Cluster).Covering(harm.Corrupts, log, harm.Ever) == nil {
		a.fail(check, "broker %d resigned from %s (%s), though no fault has changed its disk",
			node, e.Partition, e.Note)
	}
}
