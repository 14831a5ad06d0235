package replication

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I3: one leader per partition and leader epoch, one per quorum epoch, and neither epoch ever goes
// back.

func (c *Checker) checkOnlyLeader(r *logmodel.Replica, e *event.Event) {
	check := c.ledger.Compare(judge.I3)
	if first, found := r.Partition.FirstLeader(e.Epoch); found && first.Node != r.Node.ID {
		check.Fail("P3", first.String(), "partition %s has two leaders in epoch %d, brokers %d "+
			"and %d", r.Partition.ID, e.Epoch, first.Node, r.Node.ID)
	}
}

// checkEpochRises runs before a replica takes a role.
func (c *Checker) checkEpochRises(r *logmodel.Replica, e *event.Event) {
	if check := c.ledger.Compare(judge.I3); e.Epoch < r.Epoch {
		check.Fail("P3", c.Did(r.Node.ID, "took its role"), "broker %d went back from leader "+
			"epoch %d of %s to %d", r.Node.ID, r.Epoch, r.Partition.ID, e.Epoch)
	}
}

// checkLeadership compares a new leader with the registration that it acted upon.
func (c *Checker) checkLeadership(r *logmodel.Replica, reg *metadata.Partition) {
	if check := c.ledger.Compare(judge.I3); reg.Leader != r.Node.ID {
		check.Fail("P3", c.Did(r.Node.ID, "became leader"), "broker %d leads %s in epoch %d, "+
			"which is broker %d's", r.Node.ID, r.Partition.ID, r.Epoch, reg.Leader)
	}
}

// checkRegistration compares a committed registration with the one before it.
func (c *Checker) checkRegistration(p *logmodel.Partition, reg *metadata.Partition) {
	check, t := c.ledger.Compare(judge.I3), &p.Registration
	if t.Known && (reg.LeaderEpoch < t.LeaderEpoch || reg.PartitionEpoch < t.PartitionEpoch) {
		cause := fmt.Sprintf("the metadata at offset %d had these epochs at %s",
			c.ImageEnd, judge.Seconds(c.Now))
		check.Fail("P3", cause, "%s went back from leader epoch %d and partition epoch %d to %d "+
			"and %d", p.ID, t.LeaderEpoch, t.PartitionEpoch, reg.LeaderEpoch, reg.PartitionEpoch)
	}
}

// checkLeaderTruncates: a leader only ever appends. One that stops may take back what it has not
// written.
func (c *Checker) checkLeaderTruncates(r *logmodel.Replica, e *event.Event) {
	check := c.ledger.Compare(judge.I3)
	if r.Role == logmodel.Leading && e.Offset < r.End && r.Partition != c.Metadata &&
		!(r.Node.Stopping && e.Offset >= r.Written) {
		check.Fail("P3", c.Did(r.Node.ID, c.TruncationStory(r, e)),
			"broker %d truncated %s to %d while it led in epoch %d", r.Node.ID, r.Partition.ID,
			e.Offset, r.Epoch)
	}
}
