package replication

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I21, the last good copy (P12): an outage excuses the loss of a committed record only if no disk
// of a replica holds the record any more. The checker compares each new leader's log with the files
// of the other replicas, also of brokers that are down. I1 then holds every later leader to that
// log.

// defaultRecoveryTimeout is unclean.recovery.timeout.ms with defaults.profile=kafka.
const defaultRecoveryTimeout = 5 * time.Minute

// holders are the replicas whose disks hold a batch. A volume that is not mounted counts.
func (c *Checker) holders(p *logmodel.Partition, id int32) (found []*logmodel.Replica) {
	for _, r := range p.Replicas {
		switch {
		case r.Away != nil && r.Away.Holds(id) && r.Away.Required >= p.Batches[id].Next:
		case !r.Holds(id) || !c.isAssigned(r):
			continue
		case r.Crashed && c.IsGoneFromDisk(r, id):
			continue
		case !r.Crashed && r.Written < p.Batches[id].Next:
			continue
		}
		found = append(found, r)
	}
	return found
}

// isAssigned reports whether the newest metadata still gives a broker its replica.
func (c *Checker) isAssigned(r *logmodel.Replica) bool {
	img := c.NewestImage()
	if img == nil {
		return true
	}
	reg := r.Partition.In(img)
	return reg == nil || reg.HasReplica(r.Node.ID)
}

// reviewLoss narrows the excuse x for a batch that a new leader lacks. It returns the excuse that
// holds, if any, and a replica whose copy of the batch needs that excuse.
func (c *Checker) reviewLoss(
	leader *logmodel.Replica, id int32, x judge.Waiver, in logmodel.CommitRun, epoch int32,
) (judge.Waiver, *logmodel.Replica) {
	p := leader.Partition
	if x == judge.NoWaiver || x == judge.Retained || p == c.Metadata {
		return x, nil
	}
	c.ledger.Compare(judge.I21) // checkElected reports the result
	holders := c.holders(p, id)
	switch {
	case len(holders) == 0:
		return x, nil
	case x == judge.UncleanElection:
		if r := c.passedOver(leader, holders, epoch); r != nil {
			return judge.NoWaiver, r
		}
		return x, nil
	case c.Promises.KafkaRule:
		return judge.KafkaElection, holders[0]
	case c.hasWaitedInVain(p, in.Epoch, epoch) && leader.End > 0:
		return judge.ReplicaAbsent, holders[0]
	case c.cannotTellBranches(leader, holders, id):
		return judge.LogsDiverged, holders[0]
	}
	return judge.NoWaiver, holders[0]
}

// passedOver is a live replica whose log continues that of the leader of an unclean election.
func (c *Checker) passedOver(
	leader *logmodel.Replica, holders []*logmodel.Replica, epoch int32,
) *logmodel.Replica {
	v := leader.Partition.Vacancy(epoch - 1)
	if c.Promises.KafkaRule || leader.Agreed < len(leader.Slots) {
		return nil
	}
	if v == nil || c.isOverdue(v) {
		return nil
	}
	for _, r := range holders {
		if slices.Contains(v.Live, r.Node.ID) {
			return r
		}
	}
	return nil
}

func (c *Checker) isOverdue(v *logmodel.Vacancy) bool {
	timeout := cmp.Or(c.Promises.RecoveryTimeout, defaultRecoveryTimeout)
	return timeout > 0 && v.Waited >= timeout
}

// hasWaitedInVain reports whether an election between two leader epochs came after the whole wait
// for absent replicas.
func (c *Checker) hasWaitedInVain(p *logmodel.Partition, after, before int32) bool {
	return slices.ContainsFunc(p.Vacancies, func(v logmodel.Vacancy) bool {
		return after < v.Epoch && v.Epoch < before && c.isOverdue(&v)
	})
}

// cannotTellBranches reports whether the disks do not show which of two diverged logs was
// committed: the new leader has a later epoch than the holders, no holder knows that the batch is
// committed, and no holder was the last leader.
func (c *Checker) cannotTellBranches(
	leader *logmodel.Replica, holders []*logmodel.Replica, id int32,
) bool {
	p := leader.Partition
	if leader.Agreed == len(leader.Slots) || len(p.Leaders) < 2 {
		return false
	}
	diverges, last := leader.At(leader.Agreed).Base, p.Leaders[len(p.Leaders)-2].Node
	return !slices.ContainsFunc(holders, func(r *logmodel.Replica) bool {
		return r.Node.ID == last || r.Trusted > diverges ||
			p.Batches[r.Last()].Epoch >= p.Batches[leader.Last()].Epoch
	})
}

// violateLastCopy reports a leader that lacks a committed batch which another disk holds.
func (c *Checker) violateLastCopy(
	check judge.Comparison, leader, holder *logmodel.Replica, id, epoch int32,
) {
	p := leader.Partition
	b := &p.Batches[id]
	cause := fmt.Sprintf("broker %d, whose log ends at %d, became leader in epoch %d at %s",
		leader.Node.ID, leader.End, epoch, judge.Seconds(c.Now))
	check.Fail("P12", cause,
		"record %s (%s) is on the disk of broker %d, which must now truncate it: leader %d lacks "+
			"it",
		logmodel.RecordName(p.ID, b.Base), c.KnownAs(p, b), holder.Node.ID, leader.Node.ID)
}
