package compaction

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I11, compaction: of each key the last committed record stays, a tombstone for delete.retention.ms
// after it was first compacted and not much longer, and the log keeps its end.

// checkRetainedBatch checks the last batch that a cleaner wrote.
func (c *Checker) checkRetainedBatch(r *logmodel.Replica, e *event.Event) {
	k := &r.Cleaning.Retained[len(r.Cleaning.Retained)-1]
	i := r.SlotOf(k)
	if check := c.ledger.Compare(judge.I11); i == none {
		check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "compacted its log"), "broker %d compacted "+
			"its log of %s into a batch at %d that matches no original batch",
			r.Node.ID, r.Partition.ID, k.Base)
		return
	}
	c.tombstones.left[cleanedBatch{r.Partition, r.Slots[i].Batch, k.Form}] = k.Offsets
	c.checkRetained(r, r.Partition.Cleaned.Records[r.Slots[i].Batch], e.Batch)
	c.checkHorizon(r, i, k)
}

// checkHorizon: a tombstone's time is set once, to delete.retention.ms after the compaction that
// met it first.
func (c *Checker) checkHorizon(r *logmodel.Replica, i int, k *logmodel.Retained) {
	x := &r.Slots[i]
	check := c.ledger.Compare(judge.I11)
	switch {
	case k.Horizon == record.NoDeleteHorizon:
		return
	case x.Horizon == 0:
		least := r.Cleaning.Began + deleteRetention(r.Partition.Topic)
		if r.Partition.Topic.Compact && k.Horizon < least {
			check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "compacted its log"),
				"the tombstones at %s on broker %d have the delete horizon %d ms, which is %d ms "+
					"too early",
				logmodel.RecordName(r.Partition.ID, k.Base), r.Node.ID, k.Horizon, least-k.Horizon)
		}
	case x.Horizon != k.Horizon:
		check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "compacted its log"), "the delete horizon of "+
			"the tombstones at %s on broker %d changed from %d ms to %d",
			logmodel.RecordName(r.Partition.ID, k.Base), r.Node.ID, x.Horizon, k.Horizon)
	case k.Horizon <= r.Cleaning.Began && k.Next <= min(r.Cleaning.From, c.removable[r]):
		for _, y := range r.Partition.Cleaned.Records[x.Batch] {
			if check := c.ledger.Compare(judge.I11); y.Tombstone && k.Has(y.Offset) {
				check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "compacted its log"),
					"the tombstone %s is still on broker %d at %d ms, after its delete horizon %d",
					logmodel.RecordName(r.Partition.ID, y.Offset), r.Node.ID, r.Cleaning.Began,
					k.Horizon)
			}
		}
	}
}

// deleteRetention is delete.retention.ms, whose default is a day.
func deleteRetention(t logmodel.Topic) int64 {
	if t.DeleteRetentionMs == 0 {
		return 24 * 3_600_000
	}
	return t.DeleteRetentionMs
}

func (c *Checker) checkReplacement(r *logmodel.Replica, x logmodel.Replacement) {
	c.findLatest(r)
	c.checkEndKept(r, x.Batches, x.To)
	c.checkCleanedStable(r, x.To)
}

func (c *Checker) checkCleaned(r *logmodel.Replica, x logmodel.CleanedSlot) {
	c.checkOthersArePast(r, x)
	c.tombstones.noteCleaned(r, x)
	c.checkRemoved(r, x.Slot, x.Left)
	c.checkMarkerKept(r, x.Slot, x.Left)
	c.checkProducerKept(r, x.Slot, x.Left)
}

// checkInterrupted checks what a cleaner had put in the log's place when its node went down.
func (c *Checker) checkInterrupted(r *logmodel.Replica, x *logmodel.Recovery) {
	if len(x.Fates) > 0 {
		c.findLatest(r)
	}
	for i, fate := range x.Fates {
		if fate.IsCleaned {
			left := r.Cleaning.Left(r.At(i).Base)
			c.tombstones.noteCleaned(r, logmodel.CleanedSlot{Slot: i, Left: left})
			c.checkRemoved(r, i, left)
			c.checkProducerKept(r, i, left)
		}
	}
}

// checkEndKept: the log's end is told by a batch, if one told it before.
func (c *Checker) checkEndKept(r *logmodel.Replica, all []logmodel.Retained, to int64) {
	i := r.SlotAt(to - 1)
	had := i < len(r.Slots) && r.At(i).Next == to && !r.Slots[i].Gone
	check := c.ledger.Compare(judge.I11)
	if had && (len(all) == 0 || all[len(all)-1].Next != to) {
		check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "compacted its log"),
			"broker %d compacted its log of %s, and no batch ends at %d any more, where one did",
			r.Node.ID, r.Partition.ID, to)
	}
}

// findLatest finds the last committed record of each key in a log. What was committed, and lost as
// the configuration allows, counts: the cleaner goes by it until the log is truncated.
func (c *Checker) findLatest(r *logmodel.Replica) {
	cleaning := &r.Cleaning
	for len(cleaning.Latest) < len(r.Partition.Cleaned.Keys) {
		cleaning.Latest = append(cleaning.Latest, none)
	}
	end := r.Partition.Committed.End
	for _, l := range r.Partition.Losses {
		end = max(end, l.To)
	}
	for ; cleaning.Seen < len(r.Slots) && r.At(cleaning.Seen).Next <= end; cleaning.Seen++ {
		if r.Partition.IsUncommitted(r.Slots[cleaning.Seen].Batch) &&
			!c.ledger.Waives(judge.I11, judge.AbortMarkerCompacted,
				takesForCommitted(r, cleaning.Seen)) {
			continue // it replaces nothing
		}
		for _, k := range r.Partition.Cleaned.Records[r.Slots[cleaning.Seen].Batch] {
			if k.Key != none {
				cleaning.Latest[k.Key] = k.Offset
			}
		}
	}
}

// takesForCommitted reports whether the next end of a transaction of the same producer that this
// log has is a commit.
//
// That may be so for records of an aborted transaction: the replica was away for longer than
// delete.retention.ms, and the leader's cleaner had removed the abort marker when it came back.
func takesForCommitted(r *logmodel.Replica, i int) bool {
	producer := r.At(i).Producer
	for i++; i < len(r.Slots); i++ {
		if b := r.At(i); b.Producer == producer && b.Marker != logmodel.Open {
			return b.Marker == logmodel.Committed
		}
	}
	return false
}

// checkRemoved judges what is left of a batch; nil: nothing.
func (c *Checker) checkRemoved(r *logmodel.Replica, i int, left *logmodel.Retained) {
	p, now, latest := r.Partition, r.Cleaning.Began, r.Cleaning.Latest
	for _, k := range p.Cleaned.Records[r.Slots[i].Batch] {
		if left != nil && left.Has(k.Offset) || p.Cleaned.Superseded.Has(k.Offset) ||
			k.Offset < r.LogStart { // it is deleted, so a repair has left it out
			continue
		}
		check := c.ledger.Compare(judge.I11)
		overdue := k.Tombstone && r.Slots[i].Horizon > 0 && r.Slots[i].Horizon <= now
		if k.Key == none || p.Outcome(r.At(i)) == logmodel.Aborted || latest[k.Key] > k.Offset ||
			overdue ||
			check.Waives(judge.RecordsLost,
				r.At(i).Transactional && p.Committed.Lost.Batches[r.Slots[i].Batch]) {
			p.Cleaned.Superseded.Add(k.Offset)
			continue
		}
		what := "record"
		if k.Tombstone {
			what = "tombstone"
		}
		check.Fail(r.Safety(p.Topic.Promise()), c.Did(r.Node.ID, "compacted its log"),
			"%s %s, the last of its key, was compacted away by broker %d", what,
			logmodel.RecordName(p.ID, k.Offset), r.Node.ID)
		return
	}
}

// checkProducerKept: the last batch of a producer stays, if empty: every later replica must know
// its sequence.
func (c *Checker) checkProducerKept(r *logmodel.Replica, i int, left *logmodel.Retained) {
	check := c.ledger.Compare(judge.I11)
	b := r.At(i)
	if left != nil || b.Producer < 0 || b.Control || r.Slots[i].Gone ||
		int(r.LastOf[b.Producer]) != i ||
		check.Waives(judge.ProducerExpired,
			c.MayHaveExpired(r.Node.ID, b.MaxTimestamp, b.AppendedAt)) {
		return
	}
	check.Fail("P5", c.Did(r.Node.ID, "compacted its log"),
		"batch %s, the last of its producer, was compacted away by broker %d",
		logmodel.RecordName(r.Partition.ID, b.Base), r.Node.ID)
}

// checkCleanedStable: what may yet be aborted or committed is not compacted.
func (c *Checker) checkCleanedStable(r *logmodel.Replica, to int64) {
	if !r.Partition.HasTxns || r.HighWatermark < 0 {
		return
	}
	check := c.ledger.Compare(judge.I11)
	if end := r.StableEnd(r.HighWatermark); to > end && to > r.LogStart {
		check.Fail("P6", c.Did(r.Node.ID, "compacted its log"),
			"broker %d compacted %s up to %d, though a transaction is open from offset %d",
			r.Node.ID, r.Partition.ID, to, end)
	}
}

// checkMarkerKept: the end of a transaction stays as long as records of it do, or they would be
// read as if it were open, and was compacted once before.
func (c *Checker) checkMarkerKept(r *logmodel.Replica, i int, left *logmodel.Retained) {
	m := r.At(i)
	if m.Marker == logmodel.Open || left != nil && len(left.Offsets) > 0 || r.Slots[i].Gone ||
		r.Slots[i].Empty {
		return
	}
	check := c.ledger.Compare(judge.I11)
	if h := r.Slots[i].Horizon; h > r.Cleaning.Began ||
		h == 0 && !check.Waives(judge.CleaningInterrupted, m.Next <= r.OpenedEnd) {
		check.Fail("P6", c.Did(r.Node.ID, "compacted its log"),
			"the marker %s was compacted away by broker %d at %d ms, before its delete horizon "+
				"%d (0: not set yet)",
			logmodel.RecordName(r.Partition.ID, m.Base), r.Node.ID, r.Cleaning.Began, h)
	}
	for at := r.Slots[i].Previous; at >= int32(r.First) &&
		!r.At(int(at)).Control; at = r.Slots[at].Previous {
		check := c.ledger.Compare(judge.I11)
		if b := r.At(int(at)); b.Transactional && !r.Slots[at].Gone &&
			m.Marker == logmodel.Committed && c.hasRecords(r, int(at)) {
			check.Fail("P6", c.Did(r.Node.ID, "compacted its log"),
				"the marker %s was compacted away by broker %d, though %s, which it committed, "+
					"remains",
				logmodel.RecordName(r.Partition.ID, m.Base), r.Node.ID,
				logmodel.RecordName(r.Partition.ID, b.Base))
			return
		}
	}
}

// hasRecords reports whether a batch that compaction may have emptied has records.
func (c *Checker) hasRecords(r *logmodel.Replica, i int) bool {
	for _, k := range r.Partition.Cleaned.Records[r.Slots[i].Batch] {
		if !r.Partition.IsSuperseded(k.Offset) {
			return true
		}
	}
	return false
}
