package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// No CRC covers a batch's offset, and a corrupt neighbour cannot contradict it. So a batch between
// a corrupt range and a gap joins the range, unless compaction explains the gap. In that case the
// repair compares the batch with another replica (repairedges.go).
//
// Counter-example without it: the batch with offsets 1 and 2 is corrupt, and a flipped bit raises
// the batch before it from 0 to 2. The range begins at 3, so the repair drops two records.

// sighted is where an inspection has seen a batch.
type sighted struct {
	pos, end   int64 // its bytes
	base, next int64 // its offsets
	expected   int64 // the offset after its predecessor
	followsGap bool  // that is odd
	allowsGaps bool  // so only another replica can tell whether its offset is right
	crc        uint32
}

// mayBeCompactedAt reports whether compaction would explain a gap that begins at an offset. A
// follower copies its leader's gaps, so the log's own cleanings are not enough to tell.
func (l *Log) mayBeCompactedAt(offset int64) bool {
	return l.config.Compact || offset < max(l.cleaned, l.onceCleaned)
}

// isOddGap reports whether the offsets [from, to) are missing without a sign of compaction.
func (l *Log) isOddGap(from, to int64) bool { return from < to && !l.mayBeCompactedAt(from) }

// allowsGap reports whether a batch may begin later than expected. A compressed message set of
// version 0 or 1 seems to, because its base is its last offset.
func (l *Log) allowsGap(b record.Batch, expected int64) bool {
	return b.IsLegacy() && b.Codec() != record.None || l.mayBeCompactedAt(expected)
}

func (l *Log) followsOddGap(b record.Batch, expected int64) bool {
	return expected < b.BaseOffset() && !l.allowsGap(b, expected)
}

// narrowCorruptRanges follows the news that the topic is compacted. An inspection during the
// broker's start has not known that.
func (l *Log) narrowCorruptRanges() {
	for _, g := range l.corruptSegments() {
		l.suspectSegment(g)
	}
}

func (x *inspection) isMisplaced(b sighted) bool {
	return b.allowsGaps && slices.Contains(x.seg.misplaced, b.crc)
}

// openRange begins a corrupt range where a scan has failed, or at a gap just before that.
func (x *inspection) openRange(r scanResult) {
	bad := corruptRange{from: r.next, to: x.end, pos: r.pos, end: x.size, why: r.err}
	for _, b := range x.latest {
		followsRange := len(x.found) > 0 && b.pos <= x.found[len(x.found)-1].end
		if b.end > r.pos || followsRange {
			continue
		}
		if b.followsGap || x.isMisplaced(b) {
			bad.from, bad.pos = b.expected, b.pos
			break
		}
		if b.allowsGaps {
			n := neighbour{b.crc, b.base, b.expected, b.next, OffsetRange{b.expected, b.base}}
			bad.neighbours = append(bad.neighbours, n)
		}
	}
	x.found, x.isOpen = append(x.found, bad), true
}

// closeRange ends the open range before the first batch of a scan, or after that batch. head has
// the scan's first two batches, or its only one.
func (x *inspection) closeRange(head []sighted, r scanResult) {
	bad, first := &x.found[len(x.found)-1], head[0]
	bad.to, bad.end, x.isOpen = first.base, first.pos, false
	gapEnd, isOdd := first.next, false
	switch {
	case r.pos > first.end:
		gapEnd, isOdd = head[1].base, head[1].followsGap
	case r.pos == first.end && r.err == nil:
		gapEnd, isOdd = x.end, x.log.isOddGap(first.next, x.end)
	}
	switch {
	case isOdd || x.isMisplaced(first):
		bad.to, bad.end = gapEnd, first.end
	case first.allowsGaps:
		n := neighbour{first.crc, first.base, bad.from, gapEnd, OffsetRange{first.next, gapEnd}}
		bad.neighbours = append(bad.neighbours, n)
	}
}
