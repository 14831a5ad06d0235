package storage

import "github.com/lockstep/lockstep/core/record"

// No CRC covers a batch's offset, and a corrupt neighbour cannot contradict it. So a batch between
// a corrupt range and a gap joins the range, unless compaction explains the gap.
//
// Counter-example without it: the batch with offsets 1 and 2 is corrupt, and a flipped bit raises
// the batch before it from 0 to 2. The range begins at 3, so the repair drops two records.

// placement is where an inspection has seen a batch.
type placement struct {
	pos, end   int64 // its bytes
	base, next int64 // its offsets
	expected   int64 // the offset after its predecessor
	followsGap bool  // that is odd
}

// isOddGap reports whether the offsets [from, to) are missing without a sign of compaction. A
// follower copies its leader's gaps, so the log's own cleanings are not enough to tell.
func (l *Log) isOddGap(from, to int64) bool {
	return from < to && !l.config.Compact && from >= max(l.cleaned, l.onceCleaned)
}

// followsOddGap reports whether a batch begins later than expected. A compressed message set of
// version 0 or 1 always seems to, because its base is its last offset.
func (l *Log) followsOddGap(b record.Batch, expected int64) bool {
	return !b.IsLegacy() && l.isOddGap(expected, b.BaseOffset())
}

// narrowCorruptRanges follows the news that the topic is compacted. An inspection during the
// broker's start has not known that.
func (l *Log) narrowCorruptRanges() {
	for _, g := range l.corruptSegments() {
		l.suspectSegment(g)
	}
}

// openRange begins a corrupt range where a scan has failed, or at a gap just before that.
func (x *inspection) openRange(r scanResult) {
	bad := corruptRange{r.next, x.end, r.pos, x.size, r.err}
	for _, b := range x.latest {
		followsRange := len(x.found) > 0 && b.pos <= x.found[len(x.found)-1].end
		if b.end <= r.pos && !followsRange && b.followsGap {
			bad.from, bad.pos = b.expected, b.pos
			break
		}
	}
	x.found, x.isOpen = append(x.found, bad), true
}

// closeRange ends the open range before the first batch of a scan, or after that batch. head has
// the scan's first two batches, or its only one.
func (x *inspection) closeRange(head []placement, r scanResult) {
	bad, first := &x.found[len(x.found)-1], head[0]
	bad.to, bad.end, x.isOpen = first.base, first.pos, false
	switch {
	case r.pos > first.end && head[1].followsGap:
		bad.to, bad.end = head[1].base, first.end
	case r.pos == first.end && r.err == nil && x.log.isOddGap(first.next, x.end):
		bad.to, bad.end = x.end, first.end
	}
}
