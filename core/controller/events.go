package controller

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// emitRecord says what a record of ours did, partition changes apart.
func (c *Controller) emitRecord(r metadata.Record) {
	switch r := r.(type) {
	case *metadata.RegisterBrokerRecord:
		c.env.Event.Emit(&event.Event{Kind: event.BrokerRegistered, Peer: r.BrokerID, Epoch: -1, Offset: r.BrokerEpoch})
	case *metadata.BrokerRegistrationChangeRecord:
		c.emitFencing(r)
	case *metadata.PartitionRecord:
		c.emitPartition(c.img.TopicByID(r.TopicID).Partition(r.PartitionID))
	}
}

func (c *Controller) emitFencing(r *metadata.BrokerRegistrationChangeRecord) {
	switch r.Fenced {
	case metadata.Fence:
		c.env.Event.Emit(&event.Event{Kind: event.BrokerFenced, Peer: r.BrokerID, Epoch: -1, Offset: -1})
	case metadata.Unfence:
		c.env.Event.Emit(&event.Event{Kind: event.BrokerUnfenced, Peer: r.BrokerID, Epoch: -1, Offset: -1})
	}
}

func (c *Controller) emitPartitionChange(old *metadata.Partition, r *metadata.PartitionChangeRecord) {
	p := c.img.TopicByID(r.TopicID).Partition(r.PartitionID)
	by := uncleanly(old, p, r)
	if x := c.recoveryOf(old); x != nil && x.passedOver && r.Leader >= 0 {
		by = r.Leader // also the last member of the ISR: see isSuspect
	}
	if by != metadata.NoLeader {
		note := ""
		switch {
		case c.uncleanElection(p.Topic):
		case !c.cfg.KafkaRecovery && len(p.Replicas) > 1 && len(completeReplicas(old)) == 0:
			note = "most complete log"
		case slices.Equal(old.LastKnownELR, []int32{by}):
			note = "last known leader"
		}
		c.uncleanElections++
		c.env.Event.Emit(&event.Event{
			Kind: event.UncleanElection, Partition: p.Key(), TopicID: p.TopicID, Peer: by, Epoch: p.LeaderEpoch, Offset: -1, Note: note,
		})
	}
	c.emitPartition(p)
}

// uncleanly is who came to have all that counts of the partition though it may lack what is committed; NoLeader if nobody did. It need not be
// there to lead yet: a reassignment that is cancelled may leave nobody else, also one whose leader was elected uncleanly and recovers still. A
// leader that is not recovering joined the ISR with this very change, which ended a reassignment.
func uncleanly(old, p *metadata.Partition, r *metadata.PartitionChangeRecord) int32 {
	who := r.Leader
	if who < 0 && len(p.ISR) == 1 {
		who = p.ISR[0]
	}
	if who < 0 || !p.Recovering || slices.Contains(old.ISR, who) || slices.Contains(old.ELR, who) {
		return metadata.NoLeader
	}
	return who
}

// emitCleared says of partitions that had an ELR how they are without.
func (c *Controller) emitCleared(old []*metadata.Partition) {
	for _, p := range old {
		c.emitNoted(c.img.TopicByID(p.TopicID).Partition(p.Index), event.Forgotten)
	}
}

func (c *Controller) emitPartition(p *metadata.Partition) { c.emitNoted(p, "") }

func (c *Controller) emitNoted(p *metadata.Partition, why string) {
	c.env.Event.Emit(&event.Event{
		Kind: event.PartitionChanged, Partition: p.Key(), TopicID: p.TopicID, Peer: p.Leader, Epoch: p.LeaderEpoch,
		Offset: int64(p.PartitionEpoch), Note: partitionNote(p) + why,
	})
}

// partitionNote is "isr=1,2 elr=3", with " recovering" while the leader is.
func partitionNote(p *metadata.Partition) string {
	note := "isr=" + event.IDs(p.ISR) + " elr=" + event.IDs(p.ELR)
	if p.Recovering {
		note += " recovering"
	}
	return note
}
