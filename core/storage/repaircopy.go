package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// RepairCopy is what another replica has from an offset on.
type RepairCopy struct {
	Batches []byte // their CRCs are right
	// Aborted has the producer id and the first offset of the aborted transactions among them, if
	// they were fetched with read_committed.
	Aborted []AbortedTxn
}

// isAborted takes each batch of the copy in turn, and reports whether it has aborted records.
func (c *RepairCopy) isAborted(b record.Batch) bool {
	hasBegun := func(t AbortedTxn) bool {
		return t.ProducerID == b.ProducerID() && t.FirstOffset <= b.LastOffset()
	}
	if b.IsControl() {
		c.Aborted = slices.DeleteFunc(c.Aborted, hasBegun)
		return false
	}
	return b.IsTransactional() && slices.ContainsFunc(c.Aborted, hasBegun)
}

// DecidedUpTo is an offset below which all transactions have ended. The last stable offset is
// unknown while the producers are rebuilt, which may wait for the repair.
func (l *Log) DecidedUpTo() int64 { return max(l.LastStableOffset(), l.cleaned, l.onceCleaned) }

// hasForgottenAbort reports whether compaction has removed an aborted batch's transaction from this
// log and from its transaction index. Consumers would take that batch for committed.
func (r *repair) hasForgottenAbort(b record.Batch) bool {
	l := r.log
	return b.LastOffset() < l.DecidedUpTo() && !slices.ContainsFunc(
		l.AbortedTxns(b.BaseOffset(), b.NextOffset()),
		func(t AbortedTxn) bool { return t.ProducerID == b.ProducerID() })
}

// ownBatches returns a copy of those batches of another replica that belong in the offsets
// [from, to) of the log, and up to which offset that is complete.
//
// A batch that has the log's epoch at its offset proves that both logs are the same up to there
// (KIP-101). This log's cleaner has then removed any earlier batch with another epoch.
func (r *repair) ownBatches(c RepairCopy, from, to int64) ([]byte, int64) {
	l := r.log
	var own []byte
	batches, reached, next := c.Batches, from, from
	for next < to {
		b, rest, err := record.Parse(batches)
		if err != nil || b.BaseOffset() < next || b.LastOffset() >= l.next ||
			b.BaseOffset() < to && b.NextOffset() > to {
			break
		}
		batches, next = rest, b.NextOffset()
		isAborted := c.isAborted(b)
		if b.LeaderEpoch() != l.epochs.epochAt(b.LastOffset()) {
			if l.config.Compact {
				continue
			}
			break
		}
		if reached = min(next, to); next <= to && !(isAborted && r.hasForgottenAbort(b)) {
			own = append(own, b...)
		}
	}
	return own, reached
}
