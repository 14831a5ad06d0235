package storage

import (
	"errors"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// inlineTailBytes is the size up to which a log's end is checked on the loop. A start reads the end
// of every log, and the hand-over to another goroutine would cost more than such a check.
const inlineTailBytes = 16 << 10

// segmentRecovery takes in the spans of a segment that a crash may have torn.
//
// A corrupt range stays in the log until a repair replaces it. Recovery cuts the log only at a torn
// write, or at a corrupt range that it cannot place:
//
//   - the range ends the log, and no other file shows which offsets it has;
//   - a new leader epoch begins in the range or after it, and the epoch checkpoint lacks its start;
//   - the range is in the metadata log, which has no repair. The quorum sends the rest again.
type segmentRecovery struct {
	*opener
	seg     *segment
	pending *Span // the corrupt range that no batch has followed yet
	found   []corruptRange
	failure error
}

// loadLast finds the end of a log that was closed cleanly, from the last index entry on. If
// anything is odd there, it recovers the segment.
func (p *opener) loadLast(g *segment, next func(error)) {
	l, size := p.log, g.size
	p.expect, g.indexed = g.base, false
	isValid, followsGap := true, false
	visit := func(s *Span) bool {
		if isValid = s.Kind == SpanValid; isValid {
			followsGap = s.From > p.expect && !s.Header.IsLegacy()
			p.addBatch(g, s)
		}
		return isValid
	}
	steps(next,
		func(next func(error)) { l.withIndex(g, next) },
		func(next func(error)) { p.loadedLast = g; p.readAbortedOf(g, next) },
		func(next func(error)) {
			g.size, g.since = g.index.lastPosition(), 0
			o := p.walkOptions(g, size)
			o.pos, o.CompactedBelow = g.size, math.MaxInt64
			inline := l.env.Buggify.Threshold("storage/inline-tail-bytes", inlineTailBytes)
			o.isInline = size-o.pos <= int64(inline)
			p.walk(g, o, visit, next)
		},
		func(next func(error)) {
			isConfirmed := !followsGap || slices.Contains(p.knownEnds(), p.expect)
			isAsClosed := p.isAsClosed(g) // it reports a change, whatever else is wrong
			if isAsClosed && isValid && isConfirmed && !g.isTimeGuessed && !p.wasLonger(g) {
				next(nil)
				return
			}
			p.o.Clean, g.size, p.expect = false, size, g.base
			p.recover(g, next)
		})
}

// walkOptions describes a segment whose file has a size.
//
// After a failed fsync Linux keeps the unwritten pages as clean, and the next fsync succeeds. So
// only the device can tell which batches are there, unless an earlier fsync has covered them.
func (p *opener) walkOptions(g *segment, size int64) WalkOptions {
	o := walkOptions(p.log, g, size, p.log.segmentEnd(g))
	o.Durable, o.largest = p.synced, 0
	o.cachedBelow = min(o.cachedBelow, max(p.synced, p.lastSnapshot()))
	return o
}

// lastSnapshot is the offset of the last producer snapshot, or 0. It is written after an fsync.
func (p *opener) lastSnapshot() int64 {
	if n := len(p.log.snapshots); n > 0 {
		return p.log.snapshots[n-1]
	}
	return 0
}

// knownEnds are the offsets at which a checkpoint or a producer snapshot shows a batch's end.
func (p *opener) knownEnds() []int64 {
	return append(slices.Clone(p.log.snapshots), p.o.HighWatermark)
}

// durableEnd is an offset that the checkpoints show both as fsynced and as a batch's end, or 0. The
// recovery point may lie within a batch: that of a log which is fsynced whole is its last offset.
func durableEnd(o *OpenOptions) int64 {
	if o.HighWatermark <= o.RecoveryPoint+1 {
		return o.HighWatermark
	}
	return 0
}

// addBatch puts a valid batch at the end of a segment.
func (p *opener) addBatch(g *segment, s *Span) {
	l := p.log
	p.expect = s.To
	l.recent.pushStored(&s.Header, g, int32(s.Pos))
	l.recent.forget(l.recent.all.keptBatches(), math.MaxInt64)
	g.addSpan(s, l.config.IndexIntervalBytes)
}

// UncheckedEpoch returns where the log's last epoch starts, and whether the log is as it was
// opened. No CRC covers the last batch's epoch, and only a later batch can confirm it.
func (l *Log) UncheckedEpoch() (start int64, isUnchecked bool) {
	start = l.epochs.latest().Start
	return start, l.generation == 0 && start < l.next && l.next == l.openedEnd
}

// recover walks a segment from its beginning.
func (p *opener) recover(g *segment, next func(error)) {
	l, size := p.log, g.size
	latestMs := g.latestMs(l.env.Loop.UnixMilli())
	g.index, g.times, g.indexed, g.size, g.since = offsetIndex{}, timeIndex{}, true, 0, 0
	g.maxTimestamp, g.maxTimestampOffset, g.isTimeGuessed = -1, g.base, false
	p.expect, p.reindex = max(p.expect, g.base), min(p.reindex, g.base)
	l.recent.releaseAll()
	if l.epochs.truncateFromEnd(g.base) {
		p.stale = true
	}
	r, o := &segmentRecovery{opener: p, seg: g}, p.walkOptions(g, size)
	o.recovery = &p.rules
	p.rules.stored, p.rules.ends = epochCache{p.stored}, p.knownEnds()
	p.rules.epoch, p.rules.hasGap = l.epochs.latest().Epoch, l.manifest.hasGap
	steps(next,
		func(next func(error)) { p.walk(g, o, r.visit, next) },
		func(next func(error)) { r.conclude(size, latestMs, next) })
}

func (r *segmentRecovery) visit(s *Span) bool {
	switch {
	case r.log.partition == event.MetadataPartition && errors.Is(s.Problem, disk.ErrIO):
		r.failure = s.Problem // a cut would be final, and the error may not be
		return false
	case r.torn != nil:
		r.tail = addPiece(r.tail, s)
	case s.Kind == SpanCorrupt && r.log.partition != event.MetadataPartition:
		bad := *s
		r.pending = &bad
	case s.Kind != SpanValid:
		r.endLog()
		r.cutAt(s)
	case r.pending != nil && !r.knowsEpochs(s):
		r.cutAt(r.pending)
		r.cutAt(s)
	default:
		r.take(s)
	}
	return true
}

// take adds a valid batch, and the corrupt range before it.
func (r *segmentRecovery) take(s *Span) {
	epoch := s.Header.LeaderEpoch
	if r.pending != nil {
		r.mark(epoch)
	}
	if epoch >= r.log.epochs.latest().Epoch && epoch >= 0 && r.assignEpoch(&s.Header) {
		r.stale = true
	}
	r.addBatch(r.seg, s)
}

// knowsEpochs reports whether the leader epochs of the pending range are certain. A guess could
// leave a follower with records that diverge, or make the repair reject every copy.
func (r *segmentRecovery) knowsEpochs(after *Span) bool {
	epoch := after.Header.LeaderEpoch
	return epoch <= r.log.epochs.latest().Epoch || r.rules.stored.epochAt(after.From) == epoch
}

// knowsLastEpochs is knowsEpochs for a pending range that ends its segment. The checkpoint has all
// epochs below the checkpointed recovery point, but a range may reach beyond that.
func (r *segmentRecovery) knowsLastEpochs() bool {
	h, latest := &r.pending.Header, r.log.epochs.latest().Epoch
	if h.Size == 0 {
		return r.stored != nil
	}
	return h.LeaderEpoch <= max(latest, r.rules.stored.epochAt(r.pending.From))
}

// mark keeps the pending range in the log. Its leader epochs are the checkpoint's, up to one.
func (r *segmentRecovery) mark(lastEpoch int32) {
	l, bad := r.log, r.pending
	for _, e := range r.stored {
		if e.Start < bad.To && l.epochs.latest().Epoch < e.Epoch && e.Epoch <= lastEpoch {
			r.stale = l.epochs.assign(e.Epoch, max(e.Start, bad.From)) || r.stale
		}
	}
	l.recent.releaseAll() // it must be dense
	r.seg.addSpan(bad, l.config.IndexIntervalBytes)
	r.found, r.expect, r.pending = append(r.found, rangeOf(bad)), bad.To, nil
}

// endLog decides on a pending range with which the log ends. It stays up to the offset that the log
// is known to have had durably. A file that ends within a batch has lost bytes, and is cut.
func (r *segmentRecovery) endLog() {
	bad := r.pending
	if bad == nil {
		return
	}
	end := max(r.durableEnd, r.lastSnapshot())
	if bad.From < r.synced {
		end = max(end, bad.claimedEnd(bad.End))
	}
	if end = min(end, bad.To); end <= bad.From || bad.isCut || !r.knowsLastEpochs() {
		r.cutAt(bad)
		return
	}
	bad.To = end
	r.mark(math.MaxInt32)
}

// cutAt takes a span out of the log. The log ends before the first such span.
func (r *segmentRecovery) cutAt(s *Span) {
	if r.torn == nil {
		r.damage, r.torn = true, r.seg
		r.aside.because("%s is corrupt at byte %d: %v", fileName(r.seg.base, logSuffix), s.Pos,
			s.Problem)
	}
	r.tail, r.pending = addPiece(r.tail, s), nil
}

// conclude follows the walk of a file that has a size. A segment with a corrupt range is sealed
// even if it is the last one: see begin.
func (r *segmentRecovery) conclude(size, latestMs int64, done func(error)) {
	l, g := r.log, r.seg
	isLast := g == r.all[len(r.all)-1]
	switch {
	case r.failure != nil:
		done(r.failure)
		return
	case isLast:
		r.endLog()
	case r.pending != nil && r.stored == nil && !r.knowsLastEpochs():
		r.cutAt(r.pending)
	case r.pending != nil: // the checkpoint has all epochs of a segment that another one follows
		r.mark(math.MaxInt32)
	}
	r.cut += size - g.size
	if len(r.found) > 0 {
		g.guessTime(r.expect, latestMs)
		g.bypassesCache = true
		l.setCorrupt(g, r.found)
	} else if isLast || r.torn != nil {
		done(nil)
		return
	}
	g.seal()
	l.writeIndexes(g, done)
}
