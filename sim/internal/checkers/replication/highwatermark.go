package replication

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I5: a high watermark is at most the log's end; on a leader it never goes back within an epoch, is
// at most what every member of the ISR has of the leader's log, and moves only while the ISR is at
// least min.insync.replicas (KIP-966); on a follower it is at most what a leader had. It lies
// between batches.

// checkMove runs before the model takes a high watermark.
func (c *Checker) checkMove(r *logmodel.Replica, e *event.Event) {
	p, hw := r.Partition, e.Offset
	if check := c.ledger.Compare(judge.I5); hw > r.Written {
		check.Fail("P3", c.Did(r.Node.ID, "moved it"), "broker %d set the high watermark of %s "+
			"to %d, beyond its log end offset %d", r.Node.ID, p.ID, hw, r.Written)
		return
	}
	if check := c.ledger.Compare(judge.I5); hw < r.HighWatermark {
		check.Fail("P3", c.Did(r.Node.ID, "moved it"), "broker %d decreased the high watermark "+
			"of %s from %d to %d in leader epoch %d", r.Node.ID, p.ID, r.HighWatermark, hw, r.Epoch)
	}
}

// checkMoved runs after the model has taken a high watermark.
func (c *Checker) checkMoved(r *logmodel.Replica, e *event.Event) {
	c.checkBetweenBatches(r)
	if r.Role == logmodel.Leading && e.Epoch == r.Epoch {
		if r.ISRKnown {
			c.checkMinISR(r)
		}
		return
	}
	check, p := c.ledger.Compare(judge.I5), r.Partition
	if r.HighWatermark > p.Committed.End && !c.isSuperseded(judge.I5, p, r.Epoch) &&
		!check.Waives(judge.TopicDeleted, p.Deleted) { // recover may have brought the topic back
		check.Fail("P3", c.Did(r.Node.ID, "moved it"),
			"follower %d set the high watermark of %s to %d, beyond that of every leader, %d",
			r.Node.ID, p.ID, r.HighWatermark, p.Committed.End)
	}
	c.checkPrefix(r)
}

// checkBetweenBatches: one that lies within a batch is of another log than this one, which was
// there before.
func (c *Checker) checkBetweenBatches(r *logmodel.Replica) {
	if r.HighWatermark == r.End {
		return
	}
	check := c.ledger.Compare(judge.I5)
	if i := r.SlotAt(r.HighWatermark); i < len(r.Slots) && r.At(i).Base < r.HighWatermark &&
		r.At(i).Base >= r.LogStart {
		check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "moved it"),
			"broker %d set the high watermark of %s to %d, within its batch of %d to %d", r.Node.ID,
			r.Partition.ID, r.HighWatermark, r.At(i).Base, r.At(i).Next-1)
	}
}

func (c *Checker) checkMinISR(r *logmodel.Replica) {
	if len(r.ISR) >= r.Partition.Topic.EffectiveMinISR() {
		return
	}
	check := c.ledger.Compare(judge.I5)
	if minISR := c.MinISRAt(r.Node.ID, r.Partition); len(r.ISR) < min(minISR,
		r.Partition.Topic.EffectiveMinISR()) {
		check.Fail("P1",
			fmt.Sprintf("leader %d had the ISR %v at %s", r.Node.ID, r.ISR,
				judge.Seconds(r.ISRSince)),
			"leader %d committed %s with an ISR of %d, below min.insync.replicas %d", r.Node.ID,
			logmodel.RecordName(r.Partition.ID, r.HighWatermark-1), len(r.ISR), minISR)
	}
}

// checkLeaderHighWatermark compares the leader's high watermark with the logs of the maximal ISR
// (KIP-497): those in the ISR that the controller committed, and those that the leader has asked
// for, which the controller may have taken in already.
func (c *Checker) checkLeaderHighWatermark(r *logmodel.Replica) {
	t := &r.Partition.Registration
	if !r.IsRegisteredLeader() || c.isSuperseded(judge.I5, r.Partition, r.Epoch) {
		return
	}
	for _, ids := range [2][]int32{t.ISR, r.Proposed} {
		for _, id := range ids {
			check := c.ledger.Compare(judge.I5)
			if has := c.reachedBy(id, r); has < r.HighWatermark {
				check.Fail(r.Partition.Topic.Promise(), c.causeOfLack(r, id),
					"leader %d committed %s, but broker %d of the ISR has the leader's log only "+
						"up to %d",
					r.Node.ID, logmodel.RecordName(r.Partition.ID, r.HighWatermark-1), id, has)
				return
			}
		}
	}
}

func (c *Checker) reachedBy(id int32, leader *logmodel.Replica) int64 {
	if id == leader.Node.ID {
		return leader.HighWatermark
	}
	return c.Reached(id, leader)
}

// causeOfLack is why a member of the ISR lacks what its leader has committed: what took records
// from it last, or the leader's haste.
func (c *Checker) causeOfLack(leader *logmodel.Replica, id int32) string {
	for i := len(leader.Partition.Removals) - 1; i >= 0; i-- {
		if m := &leader.Partition.Removals[i]; m.Node == id && m.T >= leader.Since {
			return m.String()
		}
	}
	return c.Did(leader.Node.ID,
		fmt.Sprintf("moved its high watermark to %d", leader.HighWatermark))
}
