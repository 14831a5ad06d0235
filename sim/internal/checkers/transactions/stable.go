package transactions

import (
	"slices"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I7, the last stable offset (P6): it is where the first transaction begins that is open, or whose
// marker is not committed, and at most the high watermark. What a broker says of itself is compared
// with its log.

// isForgotten reports whether a last stable offset is that of a log which knows nothing of the
// transactions that began below its start.
func isForgotten(r *logmodel.Replica, at, highWatermark int64) bool {
	end := highWatermark
	for _, t := range r.Txns {
		if t.First >= r.LogStart {
			end = min(end, t.First)
		}
	}
	return at == end
}

// passesOnlyDeleted reports whether each transaction that is open below an offset has no record
// left there.
func passesOnlyDeleted(r *logmodel.Replica, at int64) bool {
	return !slices.ContainsFunc(r.Txns, func(t logmodel.OpenTxn) bool {
		return t.First < at && r.HasRecordsOf(t, at)
	})
}

// lacksCompactedTxns reports whether compaction has removed the first batch of each transaction
// that is open below an offset, in a tiered log. The model adds such batches to a recovered log,
// whose replica may never have had them, and an unclean election may have lost the marker.
func lacksCompactedTxns(r *logmodel.Replica, below int64) bool {
	return r.Partition.Tier != nil && !slices.ContainsFunc(r.Txns, func(t logmodel.OpenTxn) bool {
		i := r.SlotAt(t.First)
		return t.First < below && (i == len(r.Slots) || !r.At(i).Gone)
	})
}

// checkStable compares a broker's last stable offset with its log.
func (c *Checker) checkStable(r *logmodel.Replica) {
	if !r.Partition.HasTxns || r.Role != logmodel.Leading && r.IsSpared(c.ledger, judge.I7) {
		return
	}
	log := c.Open(r)
	if log == nil || log.IsRebuilding() {
		return
	}
	hw := log.HighWatermark()
	check := c.ledger.Compare(judge.I7)
	switch at, want := log.LastStableOffset(), r.StableEnd(hw); {
	case at > hw:
		check.Fail("P6", c.Did(r.Node.ID, "moved its high watermark"),
			"the last stable offset of %s on broker %d is %d, above the high watermark %d",
			r.Partition.ID, r.Node.ID, at, hw)
	case at > want &&
		!(passesOnlyDeleted(r, at) && c.ledger.WaivesFor(judge.I7, judge.FileCorrupt, r.Reported)) &&
		!check.Waives(judge.TransactionCutOff, isForgotten(r, at, hw)) &&
		!check.Waives(judge.TransactionCompacted, lacksCompactedTxns(r, at)):
		check.Fail("P6", c.Did(r.Node.ID, "moved its high watermark"),
			"the last stable offset of %s on broker %d is %d, though a transaction is open from "+
				"offset %d",
			r.Partition.ID, r.Node.ID, at, want)
	case at < want && c.ledger.IsCoordinated() &&
		(at == r.LogStart && isOpenBelow(r.Partition, at) || hasBegunAt(r, at, hw)):
		// A transaction is open there. The replica knows that from a snapshot, the model only from
		// the batches that are left.
	case at < want &&
		!check.Waives(judge.TransactionCutOff,
			at == log.LogStartOffset() && isOpenBelow(r.Partition, at)) &&
		!check.Waives(judge.TransactionCompacted, hasBegunAt(r, at, hw)):
		check.Fail("P6", c.Did(r.Node.ID, "moved its high watermark"),
			"the last stable offset of %s on broker %d is %d, though no transaction is open "+
				"below %d",
			r.Partition.ID, r.Node.ID, at, want)
	}
}

// hasBegunAt reports whether a transaction that is not over began at an offset whose batch
// compaction has taken: its marker was there then, and was lost with the power. A snapshot of the
// producers knows still where the transaction began.
func hasBegunAt(r *logmodel.Replica, offset, highWatermark int64) bool {
	return slices.ContainsFunc(r.Partition.Batches, func(b logmodel.Batch) bool {
		return b.Base == offset && b.Gone && b.Transactional && !b.Control &&
			!hasMarkerBetween(r, b.Producer, offset, highWatermark)
	})
}

// hasMarkerBetween reports whether a transaction of a producer ended in [from, to).
func hasMarkerBetween(r *logmodel.Replica, producer int32, from, to int64) bool {
	for i := r.FirstAt(from); i < len(r.Slots) && r.At(i).Base < to; i++ {
		if b := r.At(i); b.Producer == producer && b.Marker != logmodel.Open {
			return true
		}
	}
	return false
}

// isOpenBelow reports whether a transaction that began below an offset was open there. Its records
// may have gone with retention, and then a log that was opened later knows it from its snapshot of
// the producers, or does not.
func isOpenBelow(p *logmodel.Partition, offset int64) bool {
	if p.Committed.Lost.HasBelow(offset) {
		return true // for all that is known: what is committed is another log by now
	}
	open := map[int32]bool{}
	for _, id := range p.Committed.Batches {
		b := &p.Batches[id]
		if b.Base >= offset {
			break
		}
		switch {
		case b.Transactional && !b.Control:
			open[b.Producer] = true
		case b.Marker != logmodel.Open:
			delete(open, b.Producer)
		}
	}
	return len(open) > 0
}

// ExcuseHang takes the excuse for a run whose clients have not finished, if a transaction may hang.
func (c *Checker) ExcuseHang() bool {
	c.Hangs = c.ledger.Waives(judge.LV, judge.TransactionHangs, c.MayHang())
	return c.Hangs
}
