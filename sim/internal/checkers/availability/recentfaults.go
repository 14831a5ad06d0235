package availability

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/schedule"
)

// recentFaults returns the faults that have begun since the cluster last recovered completely. The
// bounds of fast fail-over apply to a single one: after another, the controller may have to wait.
func (a *Checker) recentFaults() []*fault.Strike { return a.Chaos.Active[a.forgotten:] }

// isOnlyFault reports whether a fault of a kind is all that disturbs the cluster.
func (a *Checker) isOnlyFault(kind schedule.Kind) bool {
	recent := a.recentFaults()
	return len(recent) == 1 && recent[0].Fault.Kind == kind && !a.stretch.delays.hasFired
}

// forgetFaults runs while the cluster is calm. The cluster has recovered completely if all faults
// have ended, all replicas are in sync, and no controller pauses its fail-over after a false alarm.
func (a *Checker) forgetFaults(img *metadata.Image) {
	lasts := func(k *fault.Strike) bool { return !k.Ended || k.Fault.Kind.Has(schedule.TakesDisk) }
	if len(a.recentFaults()) == 0 || slices.ContainsFunc(a.recentFaults(), lasts) || a.mayPause {
		return
	}
	isWhole := slices.Max(a.stretch.conditions) == healthy // calm excludes unknown
	img.Partitions(func(p *metadata.Partition) bool {
		isWhole = isWhole && len(p.ISR) == len(p.Replicas)
		return isWhole
	})
	if isWhole {
		a.forgotten = len(a.Chaos.Active)
	}
}
