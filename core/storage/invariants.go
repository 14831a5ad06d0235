package storage

import "github.com/lockstep/lockstep/core/invariant"

// The assertions of this file precede the steps that a log cannot take back. consistency.go checks
// the derived state, and audit.go what a compaction removes.

// assert stops the broker unless ok. The text is a constant, so a call allocates nothing.
func (l *Log) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "%s: %s (log start %d, local start %d, high watermark %d, synced %d, "+
			"written %d, next %d)", l.partition, broken,
			l.logStart, l.localStart, l.highWatermark, l.synced, l.written, l.next)
	}
}

// checkDurable runs before the appends below end are acknowledged.
func (l *Log) checkDurable(end int64) {
	l.assert(end <= l.next, "an append ends beyond the log")
	l.assert(end <= l.synced || end-l.synced < l.config.FlushMessages,
		"an append ends before the fsync that flush.messages requires")
}

// checkSaved runs before a checkpoint takes the log's offsets. Recovery trusts them.
func (l *Log) checkSaved(s saved) {
	l.assert(s.recoveryPoint <= l.synced, "the recovery point covers records without an fsync")
	l.assert(s.logStart <= l.logStart, "a checkpoint deletes records")
	l.assert(s.logStart <= max(l.synced, l.active.base), "the log start is ahead of the fsync")
	l.assert(s.highWatermark <= l.highWatermark, "a checkpoint commits records")
}

// checkDetached runs before segments leave the log at its start.
func (r *retention) checkDetached(gone []*segment) {
	l := r.log
	next := l.segments.first()
	for _, g := range gone {
		l.assert(g == next, "retention leaves a hole")
		l.assert(g != l.active, "retention deletes the active segment")
		next = l.segments.after(g)
	}
	l.assert(next == nil || next.base <= l.highWatermark, "retention deletes uncommitted records")
}

// checkExpired runs before retention moves the log start past segments. The wall clock may have
// jumped since the decision, so the daemon does not check ages and sizes.
func (r *retention) checkExpired(gone []*segment) {
	l, c := r.log, &r.log.config
	l.assert(l.logStart == l.localStart, "retention deletes local records before older remote ones")
	if !l.env.Buggify.Costly() {
		return
	}
	left, now := l.segments.certain(), l.env.Loop.UnixMilli()
	for _, g := range gone {
		left -= g.certain()
		isOld := c.RetentionMs >= 0 && now-l.writeTimes.retainedSince(g, now) > c.RetentionMs
		isExcess := c.RetentionBytes >= 0 && left >= c.RetentionBytes
		l.assert(isOld || isExcess || l.endOf(g) <= l.logStart,
			"a segment is deleted within retention.ms and retention.bytes")
	}
}

// checkCleanable runs before a compaction of the records below upTo.
func (l *Log) checkCleanable(upTo int64) {
	l.assert(l.config.Compact, "a log is compacted without cleanup.policy=compact")
	l.assert(upTo <= l.highWatermark, "uncommitted records are compacted")
	l.assert(upTo <= l.active.base, "the active segment is compacted")
	if !l.env.Buggify.Costly() {
		return
	}
	for _, p := range l.producers.states { // order: all are checked
		l.assert(p.TxnFirstOffset < 0 || upTo <= max(p.TxnFirstOffset, l.logStart),
			"an open transaction is compacted")
	}
}

// checkOpenProducers runs after producers have expired. It walks the open transactions.
func (l *Log) checkOpenProducers() {
	for _, t := range l.producers.txns {
		l.assert(t.last >= 0 || l.producers.states[t.producerID] != nil,
			"a producer has expired within its transaction")
	}
}
