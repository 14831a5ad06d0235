package availability

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// corruptLeader is a leader that has found corrupt records, and has yet to hand its partition over.
type corruptLeader struct {
	broker, partitionEpoch int32
	incarnation            int // of the broker's process
	partition              event.Partition
	found                  scheduler.Instant // 0: there is no such leader
}

// onRecordsCorrupt notes a leader whose followers are all in sync. No other change of the ISR can
// then be in the way of its hand-over. A broker that is still starting leads nothing: the metadata
// names its earlier process, until that one is fenced.
func (a *Checker) onRecordsCorrupt(node int32, e *event.Event, now scheduler.Instant) {
	if e.Partition == event.MetadataPartition { // no node may have an image yet
		return
	}
	n, p := a.Cluster.ByID(node), a.Cluster.NewestImage().Partition(e.Partition)
	if n.Ready && p != nil && p.Leader == node && len(p.ISR) > 1 && len(p.ISR) == len(p.Replicas) {
		a.corruptLeader = corruptLeader{node, p.PartitionEpoch, n.Incarnation, e.Partition, now}
	}
}

// checkCorruptLeader (A14) requires the hand-over, if the corruption is the only recent fault.
func (a *Checker) checkCorruptLeader() {
	x, b := a.corruptLeader, a.bounds
	if x.found == 0 || a.now.Sub(x.found) <= b.reaction() {
		return
	}
	a.corruptLeader = corruptLeader{}
	if !a.isOnlyFault(schedule.CorruptSegment) || b.mayMissSession() || b.mayMissQuorum() ||
		!a.couldHandOver(x) {
		return
	}
	check, p := a.Ledger.Compare(judge.A14), a.Cluster.NewestImage().Partition(x.partition)
	if p != nil && p.PartitionEpoch == x.partitionEpoch {
		a.fail(check, "broker %d still leads %s, though it found corrupt records more than %s ago",
			x.broker, x.partition, b.reaction())
	}
}

// couldHandOver reports whether the leader's process and one active controller have run from the
// finding until now. A bad sector that fails a write stops its node without a further fault, and
// the bounds of A1 and A2 then apply instead.
func (a *Checker) couldHandOver(x corruptLeader) bool {
	return a.Cluster.ByID(x.broker).Incarnation == x.incarnation && a.stretch.of(x.broker) != dead &&
		a.controller != nil && a.stretch.of(a.controller.ID) != dead && a.controllerSince <= x.found
}
