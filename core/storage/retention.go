package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// AdvanceLogStart forgets what lies below offset (DeleteRecords, a leader's log start, a snapshot); at most up to
// the high watermark. The files go with the next DeleteOldSegments.
//
// The epoch checkpoint may go on naming what is forgotten: Open cuts it to the log start that it finds, which can be the old one
// after a crash, and then the records that are back need their epochs.
func (l *Log) AdvanceLogStart(offset int64) {
	offset = min(offset, l.highWatermark)
	if l.down() != nil || offset <= l.logStart {
		return
	}
	if l.checkpoint.covered(offset) < offset {
		l.queueDeferredEpochs(nil)
	}
	l.logStart, l.localStart = offset, max(l.localStart, offset)
	l.epochs.truncateFromStart(offset)
	l.emit(event.LogStartMoved, offset)
	l.changed()
}

// DeleteOldSegments removes the segments that retention or the log start offset no longer keep: whole ones, oldest
// first, only below the high watermark. If all are to go, the active one too, a new one is begun: a log to which nobody appends
// any more becomes empty, at the offset where it ended. The log start follows at once, done when the files are gone.
// A missing producer snapshot delays both.
//
// A tiered log then applies local retention, which moves only the local start.
func (l *Log) DeleteOldSegments(done func(error)) {
	if err := l.down(); err != nil {
		done(err)
		return
	}
	if l.rebuilding && !l.isFull() {
		l.deleteWhenRebuilt(done)
		return
	}
	if l.config.Tiered {
		done = l.thenDeleteCopied(done)
	}
	l.producers.expire(l.env.Loop.UnixMilli(), l.config.ProducerIDExpirationMs)
	gone := l.deletable()
	if stored := l.storedOf(slices.Concat(l.leaving, gone)); l.isFull() && len(stored) > len(l.leaving) {
		l.deleteAtOnce(l.dropOldest(stored[len(l.leaving):]), stored, done)
		return
	}
	if ends := l.missingSnapshots(gone); len(ends) > 0 && !l.isFull() {
		l.deleteAfterSnapshots(ends, gone, done)
		return
	}
	l.deleteOldest(gone, done)
}

// deleteAfterSnapshots derives the producer states at some offsets while the log has the batches
// for that. Corrupt batches prevent a snapshot, but not the deletion.
//
//  1. A roll writes no snapshot: the broker is killed, or a truncation has cleared the states.
//  2. Retention deletes the segment with a producer's last batch.
//  3. The next crash makes the log forget the producer, so it appends a retry of that batch again.
func (l *Log) deleteAfterSnapshots(ends []int64, gone []*segment, done func(error)) {
	generation, last := l.generation, gone[len(gone)-1]
	resume := func(error) {
		if !l.isSteady() || generation != l.generation { // the next check decides; see also OnFailure
			done(nil)
			return
		}
		isLater := func(g *segment) bool { return g.base > last.base }
		l.deleteOldest(slices.DeleteFunc(l.deletable(), isLater), done)
	}
	l.pipeline.queueTask("await the rolls", func(next func(error)) { next(nil) }, func(error) {
		l.ensureSnapshots(ends, resume)
	})
}

func (l *Log) deleteOldest(gone []*segment, done func(error)) {
	if len(gone) == 0 {
		done(nil)
		return
	}
	if gone[len(gone)-1] == l.active {
		l.roll()
	}
	l.queueDeletion(l.dropOldest(gone), gone, done)
}

// queueDeletion removes the files of segments that have left the log, which is on disk from start.
func (l *Log) queueDeletion(start int64, gone []*segment, done func(error)) {
	remove := func(next func(error)) {
		steps(next, l.saveTieredStart, func(next func(error)) { l.deleteBelow(start, gone, next) })
	}
	l.pipeline.queueTask("delete segments", func(next func(error)) { // behind the roll, which has the active segment settled first
		l.upkeep.queue("delete segments", remove, done)
		next(nil)
	}, func(err error) {
		if err != nil {
			done(err)
		}
	})
}

// deleteWhenRebuilt deletes old segments when the producer states have been read back from them. A full disk cannot wait for that: a write
// that needs the space may come first.
//
// Counter-example: a truncation voids the states. The last snapshot has an open transaction, and the segment behind it has the marker.
// Without that segment the transaction would stay open, and read_committed consumers would wait for ever.
func (l *Log) deleteWhenRebuilt(done func(error)) {
	l.pipeline.queueTask("await the producers", func(next func(error)) { next(nil) }, func(err error) {
		if err != nil || l.closed { // meanwhile
			done(err)
			return
		}
		l.DeleteOldSegments(done)
	})
}

// dropOldest takes the oldest segments out of the log, which starts behind them from here on.
func (l *Log) dropOldest(gone []*segment) (start int64) {
	start = l.detach(gone)
	l.AdvanceLogStart(start)
	return start
}

// detach takes the oldest segments out of the log and returns where they end.
func (l *Log) detach(gone []*segment) (end int64) {
	end = l.segmentEnd(gone[len(gone)-1])
	for _, g := range gone {
		l.segments.tree.Delete(g)
	}
	l.leaving = append(l.leaving, gone...)
	return end
}

// storedOf is the first of these segments, as far as no disk operation that concerns them waits. The active one is not among them: it goes
// once another one has begun.
func (l *Log) storedOf(gone []*segment) []*segment {
	for i, g := range gone {
		if g == l.active || !g.stored || g.cuts > 0 || l.isUnsettled(g) {
			return gone[:i]
		}
	}
	return gone
}

// deleteBelow removes what is left of segments that the log has done without since. The oldest go first, so that a crash leaves no gap.
//
// They were settled before: of a file whose removal a loss of power undoes, all must be there, or the next segment would seem to
// come after a gap.
func (l *Log) deleteBelow(start int64, gone []*segment, done func(error)) {
	for _, g := range gone {
		g.removed = true
	}
	end := func(err error) {
		l.leaving = slices.DeleteFunc(l.leaving, func(g *segment) bool { return slices.Contains(gone, g) })
		done(err)
	}
	steps(end,
		func(next func(error)) { l.removeSegments(gone, next) },
		func(next func(error)) { l.removeSnapshots(func(at int64) bool { return at < start }, next) })
}

// deletable is the oldest segments that need not stay, oldest first.
func (l *Log) deletable() (gone []*segment) {
	after, now := int64(0), l.env.Loop.UnixMilli()
	if l.config.RetentionBytes >= 0 {
		after = l.segments.certain()
	}
	for g, end := range l.segments.ends() {
		after -= g.certain()
		if g == l.active {
			end = l.next
		}
		if end > l.highWatermark || !l.outdated(g, end, after, now) {
			break
		}
		gone = append(gone, g)
	}
	return gone
}

// outdated says whether a segment that ends at end, of a log that has at least so many bytes after it, need not stay. The active
// one stays if it is empty, and unless the disk is full whatever the log start says: it has the next records.
func (l *Log) outdated(g *segment, end, after, nowMs int64) bool {
	if l.hasRemotePart() { // its records are older, so they must expire first
		return false
	}
	c := &l.config
	if g == l.active && (g.size == 0 || g.cuts > 0) {
		return false
	}
	return end <= l.logStart && (g != l.active || l.isFull()) ||
		c.RetentionBytes >= 0 && after >= c.RetentionBytes ||
		c.RetentionMs >= 0 && nowMs-g.newest() > c.RetentionMs
}

// newest is the time of a segment's newest record. Of records without timestamps the clock knows when they began to come.
func (s *segment) newest() int64 {
	if s.maxTimestamp >= 0 {
		return s.maxTimestamp
	}
	return s.createdMs
}
