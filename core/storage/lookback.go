package storage

import (
	"math/bits"
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// lookback is what a recovery remembers of the last batch that it took. The CRC covers neither the
// offset nor the epoch of a batch. If a flipped bit has raised one, only the next batch shows it.
type lookback struct {
	seg                  *segment
	pos                  int64
	followsGap           bool
	expected, base, next int64 // where the batch before it ended, and its own offsets
	isLegacy             bool  // a compressed message set has its last offset as its base
	beginsEpoch          bool  // the epoch checkpoint lacks the batch's epoch at its offset

	gaps int // before the batches so far, in walks that begin at the start of a segment

	isRefuted bool // the next batch contradicts it, so the segment must be walked again

	stopSeg *segment // that walk ends at stopPos
	stopPos int64
}

// accepts reports whether the offset and the epoch of a batch allow the walk to continue.
func (p *opener) accepts(g *segment, b record.Batch, pos int64, crc bool) bool {
	k, latest := &p.last, p.log.epochs.latest().Epoch
	followsGap, epoch := b.BaseOffset() > p.expect, b.LeaderEpoch()
	switch {
	case g == k.stopSeg && pos == k.stopPos, followsGap && b.NextOffset() > p.log.segmentEnd(g):
		return false
	case k.seg != g || pos <= k.pos:
	case k.followsGap && b.BaseOffset() < p.expect, k.beginsEpoch && 0 <= epoch && epoch < latest:
		if crc { // a walk without it begins in the middle of the segment, and a whole one follows
			k.isRefuted, k.stopSeg, k.stopPos = true, g, k.pos
		}
		return false
	}
	stored := epochCache{p.stored}
	k.seg, k.pos, k.followsGap = g, pos, followsGap
	k.expected, k.base, k.next = p.expect, b.BaseOffset(), b.NextOffset()
	k.isLegacy = b.IsLegacy()
	if crc && followsGap {
		k.gaps++
	}
	k.beginsEpoch = crc && epoch > latest && stored.epochAt(b.LastOffset()) != epoch
	return true
}

// doubtsLast reports whether the log ends with a batch that follows a gap, and no other file
// confirms its offset. No successor can do that. The log also ends where the walk of a segment has
// stopped below the file's size.
func (p *opener) doubtsLast(g *segment, size int64) bool {
	k, endsLog := &p.last, g == p.all[len(p.all)-1] || g.size < size
	return endsLog && k.seg == g && k.followsGap && k.pos < g.size &&
		!k.isLegacy && k.stopSeg == nil && !p.hasEndedAt(k.next)
}

// refuteMisplacedLast has the last batch of the log cut off if a flipped bit has raised its offset.
// The replica would otherwise skip the offsets before it, and never fetch them.
//
// The gap may be the cleaner's instead, and the topic's configuration is not known yet. So another
// file must show that the log ended where it would without the gap. Or one bit must explain the
// gap, in a log without any other sign of compaction.
func (p *opener) refuteMisplacedLast(g *segment, size int64) {
	k := &p.last
	isOneBit := bits.OnesCount64(uint64(k.base^k.expected)) == 1
	looksCompacted, endWithoutGap := k.gaps > 1 || p.o.CleanedUpTo > 0, k.expected+k.next-k.base
	if p.doubtsLast(g, size) && (p.hasEndedAt(endWithoutGap) || isOneBit && !looksCompacted) {
		k.isRefuted, k.stopSeg, k.stopPos = true, g, k.pos
	}
}

// hasEndedAt reports whether a checkpoint or a producer snapshot shows a batch's end at an offset.
func (p *opener) hasEndedAt(offset int64) bool {
	return offset == p.o.HighWatermark || slices.Contains(p.log.snapshots, offset)
}
