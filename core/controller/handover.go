package controller

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// HandOvers counts the live leaders that this node has replaced, by reason.
func (c *Controller) HandOvers() map[string]int64 {
	counts := map[string]int64{}
	for _, why := range handover.Reasons() {
		counts[why] = 0
	}
	maps.Copy(counts, c.handOvers)
	return counts
}

// handOver takes the resignation of a leader: an AlterPartition with a reason, whose ISR lacks only
// the leader. The successor is in the ISR, so the election is clean. The old leader becomes an
// eligible leader replica if the ISR falls below min.insync.replicas.
func (c *Controller) handOver(
	sender int32, p *metadata.Partition, want *kmsg.AlterPartitionRequestTopicPartition,
	isr []isrMember,
) (metadata.Record, *kerr.Error) {
	// The checks are those of a request for the current ISR.
	whole := append(slices.Clone(isr), isrMember{BrokerID: sender, BrokerEpoch: -1})
	if err := c.checkAlterPartition(sender, p, want, whole); err != nil {
		return nil, err
	}
	if len(whole) != len(p.ISR) || !includes(p.ISR, isrIDs(whole)) {
		return nil, kerr.InvalidRequest
	}
	why := handover.Reason(want)
	if !slices.Contains(handover.Reasons(), why) {
		why = handover.Other
	}
	// A leader of an older release resigns as cut off if it hears no follower. The followers'
	// reports of stalled links decide that.
	if why == handover.CutOff {
		return nil, kerr.OperationNotAttempted
	}
	r := c.succession(p, func(id int32) bool {
		return slices.Contains(p.ISR, id) && c.isResponsive(id) &&
			c.sessions.byID[id].health.disk == handover.Working
	})
	if r == nil {
		return nil, kerr.OperationNotAttempted
	}
	c.noteHandOver(p, r, why)
	return r, kerr.NewLeaderElected
}

// noteHandOver counts and logs the replacement of a live leader.
func (c *Controller) noteHandOver(
	p *metadata.Partition, r *metadata.PartitionChangeRecord, why string,
) {
	if c.handOvers == nil {
		c.handOvers = map[string]int64{}
	}
	c.handOvers[why]++
	c.env.Event.Emit(&event.Event{
		Kind: event.LeaderHandedOver, Partition: p.Key(), TopicID: p.TopicID, Peer: p.Leader,
		Epoch: p.LeaderEpoch, Offset: -1, Len: int64(r.Leader), Note: why,
	})
}

// succession returns the change that replaces a partition's leader with a fit replica that has all
// committed records, or nil if there is none.
func (c *Controller) succession(
	p *metadata.Partition, isFit func(id int32) bool,
) *metadata.PartitionChangeRecord {
	b := c.changeOf(p)
	b.targetISR, b.election = without(p.ISR, p.Leader), electOnline
	complete := b.targetISR
	if len(complete) == 0 && b.elrEnabled {
		complete = p.ELR
	}
	b.acceptable = func(id int32) bool {
		return slices.Contains(complete, id) && c.mayLead(p, id, false) && isFit(id)
	}
	if !slices.ContainsFunc(complete, b.acceptable) {
		return nil
	}
	if r := b.build(); r != nil && r.Leader >= 0 {
		return r
	}
	return nil // the change would end a reassignment, which removes the fit members
}

// isResponsive reports whether a broker has sent a heartbeat in the last half of a session, and its
// connections have not ended since. A broker stays unfenced for a while after its death.
func (c *Controller) isResponsive(id int32) bool {
	s := c.sessions.byID[id]
	if s == nil || s.expires.Sub(c.env.Loop.Now()) < c.cfg.SessionTimeout/2 {
		return false
	}
	k := c.contactOf(id)
	return k == nil || k.suspicion == nil || k.isConnected()
}
