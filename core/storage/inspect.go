package storage

import (
	"slices"
	"time"
)

// inspectionRetry is how long an inspection waits for a truncation or a move of its log.
const inspectionRetry = 100 * time.Millisecond

// inspector inspects the suspected segments of a log, one after the other.
type inspector struct {
	log       *Log
	suspects  []int64 // the base offsets of the segments that wait for their inspection
	isRunning bool
}

func (q *inspector) suspect(g *segment) {
	if q.log.down() != nil || slices.Contains(q.suspects, g.base) {
		return
	}
	if q.suspects = append(q.suspects, g.base); !q.isRunning {
		q.isRunning = true
		q.log.env.Loop.AfterFunc(0, q.next)
	}
}

// narrowRanges follows the news that the topic is compacted. A walk during the broker's start has
// not known that.
func (q *inspector) narrowRanges() {
	for _, g := range q.log.corruption.current() {
		q.suspect(g)
	}
}

// whenIdle calls f in a later turn, when no segment waits for its inspection.
func (q *inspector) whenIdle(f func()) {
	q.log.env.Loop.AfterFunc(inspectionRetry, func() {
		if q.isRunning {
			q.whenIdle(f)
			return
		}
		f()
	})
}

func (q *inspector) next() {
	switch l := q.log; {
	case len(q.suspects) == 0 || l.down() != nil:
		q.suspects, q.isRunning = nil, false
	case l.truncator.pending > 0 || l.moving:
		l.env.Loop.AfterFunc(inspectionRetry, q.next)
	default:
		inspect(l, l.segments.floor(q.suspects[0]), func(isComplete bool) {
			if isComplete {
				q.suspects = q.suspects[1:]
			}
			l.env.Loop.AfterFunc(inspectionRetry, q.next)
		})
	}
}

// inspection finds the corrupt ranges of a segment.
type inspection struct {
	job
	isCompacted bool
	size        int64 // of what was written when the inspection began

	hasOddEpochs bool // a valid batch contradicts the log's epochs

	sum     sumCheck
	found   []corruptRange
	indexed int   // entries of the offset index that point at a batch
	end     int64 // of the last span

	early      epochCache // of the batches below the log's earliest epoch
	isAfterGap bool       // a corrupt range follows the last batch of early
}

// inspect records the corrupt ranges of a segment, which may be nil. isComplete is false if the
// log has changed meanwhile.
func inspect(l *Log, g *segment, done func(isComplete bool)) {
	if g == nil || g.file == nil || g.base >= l.fetchable {
		done(true)
		return
	}
	x := &inspection{
		job: newJob(l, g, stablePaths), isCompacted: l.config.Compact, size: l.writtenSize(g),
	}
	o := walkOptions(l, g, x.size, min(l.endOf(g), l.fetchable))
	o.Epochs, x.sum = l.Epochs(), newSumCheck(g, x.size)
	steps(func(err error) {
		x.fail("read", err)
		done(x.check(err) == nil)
	},
		func(next func(error)) { l.withIndex(g, x.step(next)) },
		func(next func(error)) { x.walk(g, o, x.visit, next) },
		func(next func(error)) {
			if x.hasOtherBatches() {
				all := corruptRange{from: g.base, to: o.End, end: x.size, why: errOtherBatches}
				x.found = []corruptRange{all}
			}
			x.conclude(next)
		})
}

// hasOtherBatches reports whether even the valid batches are not the log's. If some are corrupt, the
// sum cannot confirm the odd epochs of the others.
func (x *inspection) hasOtherBatches() bool {
	return x.sum.differs() || x.hasOddEpochs && len(x.found) > 0 && x.seg.mayHaveOutdatedRuns()
}

func (x *inspection) visit(s *Span) bool {
	entries := x.seg.index.entries
	x.sum.addValid(*s)
	switch {
	case s.Kind != SpanValid:
		x.found = append(x.found, rangeOf(s))
	case x.indexed < len(entries) && int64(entries[x.indexed].position) == s.Pos &&
		s.To-1 <= x.seg.base+int64(entries[x.indexed].relative):
		x.indexed++
	}
	first, epoch := x.log.epochs.earliest(), s.Header.LeaderEpoch
	if s.Kind == SpanValid && contradicts(epoch, x.log.epochs.epochAt(s.To-1)) {
		x.hasOddEpochs = true
	}
	switch {
	case s.From >= first.Start:
	case s.Kind != SpanValid:
		x.isAfterGap = true
	case 0 <= epoch && epoch <= first.Epoch:
		x.closeGap(epoch)
		x.early.assign(epoch, max(x.end, x.seg.base))
	}
	x.end = s.To
	return true
}

// closeGap drops the early epochs before a corrupt range, unless the same epoch follows the range.
func (x *inspection) closeGap(next int32) {
	if x.isAfterGap && x.early.latest().Epoch != next {
		x.early = epochCache{}
	}
	x.isAfterGap = false
}

// restoreEarlyEpochs gives the log the epochs of batches that recovery could not read.
//
//  1. Retention drops a segment, and the checkpoint drops its epochs. The broker is killed before
//     the file is deleted, so the segment is back.
//  2. A read of it fails, so recovery does not learn the epochs from the batches either.
//  3. A later read succeeds.
//
// An epoch would also cover the unread batches that follow it. So the epochs grow backwards, and
// stop at a range whose epoch is uncertain. The batches before it have no epoch until retention
// drops them again.
func (x *inspection) restoreEarlyEpochs() {
	l, g, known := x.log, x.seg, x.log.epochs.earliest().Start
	x.closeGap(l.epochs.earliest().Epoch)
	if len(x.early.entries) == 0 || known <= l.logStart || l.endOf(g) < known {
		return
	}
	for _, e := range l.epochs.entries {
		x.early.assign(e.Epoch, e.Start)
	}
	l.epochs = x.early
	l.checkpoint.queue()
	if before := l.segments.floor(g.base - 1); before != nil {
		l.inspector.suspect(before)
	}
}

// conclude records the result. If all batches are valid, the index may have misled the reader.
func (x *inspection) conclude(done func(error)) {
	l, g := x.log, x.seg
	hasFailed := l.home != nil && l.home.reported != nil // a failed fsync may have dropped pages
	if x.isCompacted != l.config.Compact || hasFailed {
		done(errAbandoned)
		return
	}
	g.hasOddEpochs = g.hasOddEpochs || x.hasOddEpochs && len(x.found) == 0
	l.corruption.set(g, x.found)
	x.restoreEarlyEpochs()
	isIndexRight := x.indexed >= len(g.index.entries) && !g.isTimeGuessed
	if len(x.found) > 0 || isIndexRight || !l.isSettled(g) || g.size != x.size {
		done(nil)
		return
	}
	l.buildIndex(g, rewriteFile, done)
}
