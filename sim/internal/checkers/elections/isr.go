package elections

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I6: what the controller writes of a partition names only eligible brokers: the ISR is unfenced
// replicas that are not shutting down (KIP-841), with everything that is committed (KIP-903); the
// leader is one of them. An election outside of the ISR needs the topic's leave.

func (c *Checker) onPartitionChanged(n *logmodel.Node, e *event.Event) {
	p := c.Incarnation(e.Partition, e.TopicID)
	c.awaitEndOfTurn(n)
	if !slices.Contains(c.changed, p) {
		c.changed = append(c.changed, p)
	}
	c.forgetWithdrawn(n, p)
	c.checkELR(n, p, int32(e.Offset), e.Note)
	c.checkFewerReplicas(n, p, int32(e.Offset))
}

// checkFewerReplicas checks a record that lowers the replication factor: every replica that stays
// must be in sync, or the partition would lose copies that it still needs. An unclean election in
// the same record leaves only the leader in the ISR. The record's predecessor comes from the
// committed metadata of the controller's node, which has it unless both were written in a row.
func (c *Checker) checkFewerReplicas(
	n *logmodel.Node, p *logmodel.Partition, partitionEpoch int32,
) {
	committed, written := c.Inspector.Image(n.ID), c.Inspector.ControllerImage(n.ID)
	if committed == nil || written == nil {
		return
	}
	old, reg := p.In(committed), p.In(written)
	if old == nil || reg == nil ||
		old.PartitionEpoch != partitionEpoch-1 || reg.PartitionEpoch != partitionEpoch ||
		len(reg.Replicas) >= len(old.Replicas)-len(old.Adding) {
		return
	}
	check := c.ledger.Compare(judge.I6)
	for _, id := range reg.Replicas {
		if !slices.Contains(reg.ISR, id) && !(reg.Recovering && slices.Contains(old.ISR, id)) {
			check.Fail("P3", c.Did(n.ID, "ended the reassignment"), "controller %d reduced "+
				"the replicas of %s from %v to %v, though broker %d is not in the ISR %v",
				n.ID, p.ID, old.Replicas, reg.Replicas, id, reg.ISR)
			return
		}
	}
}

func (c *Checker) checkUncleanElection(n *logmodel.Node, e *event.Event) {
	p := c.Incarnation(e.Partition, e.TopicID)
	u := &p.Unclean[len(p.Unclean)-1]
	if check := c.ledger.Compare(judge.I6); !u.LastKnown && !u.Allowed {
		check.Fail("P1", c.Did(n.ID, fmt.Sprintf("elected broker %d", e.Peer)), "controller %d "+
			"made broker %d, which is not in the ISR, leader of %s in epoch %d, though "+
			"unclean.leader.election.enable is off", n.ID, e.Peer, p.ID, e.Epoch)
	}
}

// checkISR judges a partition as the controller has it at the end of the turn in which it wrote it.
func (c *Checker) checkISR(p *logmodel.Partition) {
	img := c.Inspector.ControllerImage(c.controller)
	if img == nil {
		return
	}
	reg := p.In(img)
	if reg == nil {
		return
	}
	check := c.ledger.Compare(judge.I6)
	if reg.Leader >= 0 && !slices.Contains(reg.ISR, reg.Leader) {
		check.Fail("P3", c.wrote(reg),
			"controller %d wrote leader %d of %s, which is not in the ISR %v", c.controller,
			reg.Leader, p.ID, reg.ISR)
	}
	for _, id := range reg.ISR {
		c.checkMember(p, img, reg, id)
	}
	c.checkAdded(p, img, reg)
}

// checkAdded judges the end of a reassignment: a broker that was to get a replica is in sync then,
// unless another reassignment takes the replica away again. What a controller writes that has a
// successor, and does not know it, counts for nothing.
func (c *Checker) checkAdded(p *logmodel.Partition, img *metadata.Image, reg *metadata.Partition) {
	if c.ledger.Waives(judge.I6, judge.ControllerDeposed, c.IsDeposed(c.Node(c.controller))) {
		return
	}
	for _, id := range c.adding[p] {
		b := img.Broker(id)
		check := c.ledger.Compare(judge.I6)
		if reg.HasReplica(id) && !slices.Contains(reg.Adding, id) &&
			!slices.Contains(reg.Removing, id) && !slices.Contains(reg.ISR, id) && b != nil &&
			b.Active() {
			check.Fail("P3", c.wrote(reg),
				"controller %d ended the reassignment of %s, though broker %d, which gets a "+
					"replica, is not in the ISR %v",
				c.controller, p.ID, id, reg.ISR)
		}
	}
	c.adding[p] = append(c.adding[p][:0], reg.Adding...)
}

// forgetUncommitted forgets the new replicas of reassignments that an earlier controller wrote and
// that were never committed. A controller becomes active with all committed metadata.
func (c *Checker) forgetUncommitted(controller *logmodel.Node, _ *event.Event) {
	img := c.Inspector.Image(controller.ID)
	if img == nil {
		return
	}
	for p, ids := range c.adding { // order: the partitions are independent
		reg := p.In(img)
		c.adding[p] = slices.DeleteFunc(ids, func(id int32) bool {
			return reg == nil || !slices.Contains(reg.Adding, id)
		})
	}
}

// forgetWithdrawn forgets the new replicas that another reassignment is to remove. A third one may
// name them again in the same turn, and then they count as old replicas, as they do in Kafka.
func (c *Checker) forgetWithdrawn(controller *logmodel.Node, p *logmodel.Partition) {
	img := c.Inspector.ControllerImage(controller.ID)
	if img == nil || len(c.adding[p]) == 0 || p.In(img) == nil {
		return
	}
	c.adding[p] = slices.DeleteFunc(c.adding[p], func(id int32) bool {
		return slices.Contains(p.In(img).Removing, id)
	})
}

func (c *Checker) checkMember(
	p *logmodel.Partition, img *metadata.Image, reg *metadata.Partition, id int32,
) {
	b := img.Broker(id)
	// Without an ELR the last member stays, as the record of which broker has the data.
	remembered := len(reg.ISR) == 1 && reg.Leader < 0
	check := c.ledger.Compare(judge.I6)
	switch {
	case !reg.HasReplica(id):
		check.Fail("P3", c.wrote(reg),
			"controller %d put broker %d, which has no replica, in the ISR of %s", c.controller, id,
			p.ID)
	case remembered:
	case b == nil || !b.Active():
		check.Fail("P3", c.causeOfFencing(reg, id),
			"controller %d left broker %d in the ISR of %s (partition epoch %d), though it is "+
				"fenced or shutting down",
			c.controller, id, p.ID, reg.PartitionEpoch)
	case p.Registration.Known && p.Registration.LeaderEpoch == reg.LeaderEpoch &&
		!slices.Contains(p.Registration.ISR, id) &&
		!check.Waives(judge.ControllerDeposed, !c.leadsQuorum(c.controller)):
		c.checkJoins(p, reg, b)
	}
}

// leadsQuorum reports whether a node leads the newest quorum epoch: what an older one still writes
// is never committed.
func (c *Checker) leadsQuorum(id int32) bool {
	newest := c.Metadata.Committed.LastLeader(c.Metadata)
	m := c.Find(id, c.Metadata)
	return newest == none || m != nil && m.Role == logmodel.Leading && m.Epoch == newest
}

// knownToLeader is up to where a partition's leader has what is committed. No follower can fetch
// what it lacks after an unclean election.
func (c *Checker) knownToLeader(p *logmodel.Partition, reg *metadata.Partition) int64 {
	leader := c.Find(reg.Leader, p)
	if leader == nil || leader.Role != logmodel.Leading {
		return math.MaxInt64
	}
	leader.Agree()
	return leader.AgreedEnd()
}

// checkJoins compares the log of a broker that joins the ISR with what is committed. Of an
// incarnation that the controller does not know is gone, what it had counts. What an earlier
// controller knew may never have been committed.
func (c *Checker) checkJoins(p *logmodel.Partition, reg *metadata.Partition, b *metadata.Broker) {
	committed := &p.Committed
	if c.ledger.Waives(judge.I6, judge.LeaderSuperseded, p.IsEpochSuperseded(reg.LeaderEpoch)) ||
		reg.LeaderEpoch != committed.LastLeader(p) {
		return
	}
	m := c.Find(b.ID, p)
	if m == nil {
		return
	}
	m.Agree()
	has := m.AgreedEnd()
	if m.Node.Registered != b.Epoch && m.HadEpoch == reg.LeaderEpoch {
		has = max(has, m.HadEnd)
	}
	if check := c.ledger.Compare(judge.I6); has < min(committed.End, c.knownToLeader(p, reg)) {
		check.Fail(p.Topic.Promise(), c.causeOfJoining(p, b.ID),
			"controller %d put broker %d in the ISR of %s, though it lacks the committed record %s",
			c.controller, b.ID, p.ID, logmodel.RecordName(p.ID, has))
	}
}

// causeOfFencing is when a broker was fenced or began to shut down, if it is known; else what the
// controller wrote is all there is.
func (c *Checker) causeOfFencing(reg *metadata.Partition, id int32) string {
	if t := c.Node(id).Fenced; t > 0 {
		return fmt.Sprintf("broker %d was fenced at %s", id, judge.Seconds(t))
	}
	return c.wrote(reg)
}

// causeOfJoining is what took records from a broker last, or else that the leader asked for it.
func (c *Checker) causeOfJoining(p *logmodel.Partition, id int32) string {
	if p.Proposed.T > 0 {
		return fmt.Sprintf("leader %d proposed it at %s", p.Proposed.By,
			judge.Seconds(p.Proposed.T))
	}
	return c.Did(c.controller, "added it to the ISR")
}
