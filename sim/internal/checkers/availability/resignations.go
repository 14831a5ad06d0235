package availability

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// onResignation (A15) requires that a leader resigns only for a fault of its disk.
func (a *Checker) onResignation(node int32, e *event.Event) {
	check, leader := a.Ledger.Compare(judge.A15), a.Cluster.ByID(node)
	if !a.Chaos.HadCorruption(node, 0) && !a.hasHad(func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(schedule.TakesDisk|schedule.SpoilsDisk) && k.Touches(leader.Name)
	}) {
		a.fail(check, "broker %d resigned from %s (%s), though no fault has changed its disk",
			node, e.Partition, e.Note)
	}
}
