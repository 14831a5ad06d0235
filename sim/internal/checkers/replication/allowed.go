package replication

import (
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// allowedLoss is why the leader of epoch may miss a batch that was committed in an earlier one,
// NoWaiver if it may not.
//
// A topic may elect uncleanly, and did. KIP-966 cannot tell a kill from a power loss: when all
// eligible replicas come back from unclean shutdowns, it elects the last leader, and then the batch
// may be gone if a replica that had it lost it with its power or its disk. While eligible leader
// replicas are kept that is the only way; without them it is enough that as many replicas lost it
// as the least that had it when it was committed; or one, if it came back unnoticed and the ISR
// then shrank to it, for which the fault budget leaves no room.
func (c *Checker) allowedLoss(
	r *logmodel.Replica, id int32, committed logmodel.CommitRun, epoch int32,
) judge.Waiver {
	p := r.Partition
	if p == c.Metadata {
		return judge.NoWaiver // I22 sees a leader first that may lack committed metadata
	}
	power, disks := c.copiesLost(p, id)
	if p.Topic.FlushEveryAppend {
		power = 0
	}
	for _, u := range p.Unclean {
		switch since := !u.Harmless && u.Epoch > committed.Epoch && u.Epoch <= epoch; {
		case since && u.Allowed:
			return judge.UncleanElection
		case since && disks >= committed.MinISR:
			return judge.DisksLost
		case since && power+disks > 0 && committed.MinISR < 2:
			return judge.EligibleDiedAlone
		case since && power+disks > 0:
			return judge.EligibleDied
		}
	}
	if committed.Epoch < p.OutdatedIn && p.OutdatedIn <= epoch {
		return judge.DisksLost // those of the voters; reviewLoss narrows it if a replica has the batch
	}
	switch {
	case !c.LapsedELR:
	case disks >= committed.MinISR:
		return judge.DisksLost
	case power+disks >= committed.MinISR, power+disks > 0 && c.Promises.Unbounded:
		return judge.PowerLost
	}
	return judge.NoWaiver
}

// copiesLost counts the replicas that had a batch, lost it with their power or their disk and have
// not got it back.
func (c *Checker) copiesLost(p *logmodel.Partition, id int32) (power, disks int) {
	for _, r := range p.Replicas {
		m := c.LastRemoval(p, r.Node.ID, id)
		switch {
		case m != nil && m.Kind == logmodel.PowerLost,
			r.Crashed && r.PowerLoss && c.IsGoneFromDisk(r, id):
			power++
		case m != nil && (m.Kind == logmodel.Wiped || m.Kind == logmodel.Damaged):
			disks++
		}
	}
	return power, disks
}
