package tiered

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I39, the local start offset (P13): a record leaves a replica's disk only if a finished remote
// segment has the same batch. A replica starts after a remote segment on the same condition. No
// restart, truncation or election moves the log start offset of a tiered log.

func (c *Checker) checkLocalStartMove(r *logmodel.Replica, e *event.Event) {
	c.checkCopied(r, r.Local(), e.Offset,
		fmt.Sprintf("moved its local start offset to %d", e.Offset))
}

// checkCopied checks the batches between two offsets, which a replica does not have on disk.
func (c *Checker) checkCopied(r *logmodel.Replica, from, to int64, act string) {
	p, t := r.Partition, c.TierOf(r.Partition)
	if c.remote != nil {
		c.followRemoteMetadata()
	}
	if from = max(from, p.Start); from >= to ||
		c.ledger.Waives(judge.I39, judge.TopicDeleted, p.Deleted) {
		return
	}
	for i := r.SlotAt(from); i < len(r.Slots) && r.At(i).Base < to; i++ {
		b, copied := r.At(i), t.CopyOf(r.Slots[i].Batch)
		check := c.ledger.Compare(judge.I39)
		if copied.Live > 0 || b.Gone ||
			check.Waives(judge.TierDisabled, wasForfeitedByOther(copied, r)) {
			continue
		}
		fail(check, p, c.Did(r.Node.ID, act), "record %s (%s) is not on the disk of "+
			"broker %d, and no finished remote segment has it",
			logmodel.RecordName(p.ID, b.Base), c.KnownAs(p, b), r.Node.ID)
		return
	}
}

// wasForfeitedByOther reports whether another broker has deleted the copy because tiering was
// disabled. A replica learns of that only later.
func wasForfeitedByOther(c *logmodel.RemoteCopy, r *logmodel.Replica) bool {
	return c.Last != nil && c.Last.IsForfeited && c.Last.Deleter != r.Node.ID
}

// checkLocalStart compares a log's local start offset with its events.
func (c *Checker) checkLocalStart(r *logmodel.Replica, log inspect.Replica) {
	if r.Partition.Tier == nil {
		return
	}
	check := c.ledger.Compare(judge.I39)
	if local := logmodel.LocalStartOf(log); local != r.Local() || local > log.HighWatermark() {
		check.Fail("P13", c.Did(r.Node.ID, "changed its log"), "%s on broker %d has the local "+
			"start offset %d and the high watermark %d, but its records on disk begin at %d",
			r.Partition.ID, r.Node.ID, local, log.HighWatermark(), r.Local())
	}
}

// checkTieredStart checks the log start offset of a replica that has opened its log or become the
// leader. I14 has seen every move that retention made.
func (c *Checker) checkTieredStart(r *logmodel.Replica, start int64, act string) {
	p := r.Partition
	if p.Tier == nil {
		return
	}
	c.allowTieredStart(r, start)
	if check := c.ledger.Compare(judge.I39); start > p.Start {
		fail(check, p, c.Did(r.Node.ID, act), "%s on broker %d starts at %d, though "+
			"retention and DeleteRecords have deleted only the records below %d",
			p.ID, r.Node.ID, start, p.Start)
	}
}

// allowTieredStart lets a log start after records that were only remote when an operator disabled
// tiering or deleted the topic, or whose metadata is lost.
func (c *Checker) allowTieredStart(r *logmodel.Replica, start int64) {
	p := r.Partition
	if p.Tier == nil || start <= p.Start {
		return
	}
	c.NoteTierConfig(p, c.Inspector.Image(r.Node.ID))
	if start <= r.Local() &&
		(start <= p.Tier.ForfeitedTo || c.ledger.Waives(judge.I39, judge.TopicDeleted, p.Deleted) ||
			c.lacksMetadata(judge.I39, p)) {
		p.Start = start
	}
}

// checkOpened checks the offsets of a log that its broker has opened.
func (c *Checker) checkOpened(r *logmodel.Replica, log inspect.Replica) {
	if t, start := r.Partition.Tier, log.LogStartOffset(); t != nil {
		c.checkTieredStart(r, start, "opened the log")
		c.checkCopied(r, max(start, t.ForfeitedTo), r.LocalStart, "opened the log")
	}
}

func restoring(e *event.Event) string {
	return fmt.Sprintf("continued after a remote segment, at offset %d,", e.Offset)
}

// checkRestorePoint takes a follower that is about to continue after a remote segment.
func (c *Checker) checkRestorePoint(r *logmodel.Replica, e *event.Event) {
	if check := c.ledger.Compare(judge.I39); c.RestorePoint(r, e) == none {
		check.Fail("P13", c.Did(r.Node.ID, restoring(e)),
			"broker %d continues %s at %d after epoch %d, but no batch of that epoch ends there",
			r.Node.ID, r.Partition.ID, e.Offset, e.Epoch)
	}
}

func (c *Checker) checkRestored(r *logmodel.Replica, e *event.Event) {
	c.checkCopied(r, r.LogStart, e.Offset, restoring(e))
}
