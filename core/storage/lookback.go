package storage

import "github.com/lockstep/lockstep/core/record"

// lookback is what a recovery remembers of the last batch that it took. The CRC covers neither the
// offset nor the epoch of a batch. If a flipped bit has raised one, only the next batch shows it.
type lookback struct {
	seg         *segment
	pos         int64
	followsGap  bool
	beginsEpoch bool // one that the epoch checkpoint does not have at its offset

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
		k.isRefuted, k.stopSeg, k.stopPos = crc, g, k.pos
		return false
	}
	stored := epochCache{p.stored}
	k.seg, k.pos, k.followsGap = g, pos, followsGap
	k.beginsEpoch = crc && epoch > latest && stored.epochAt(b.LastOffset()) != epoch
	return true
}
