package storage

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/record"
)

// A batch's neighbours cannot show every wrong offset or leader epoch, nor a valid batch from
// before a truncation. So a segment has a checksum of its batches' headers, which the manifest
// keeps. The scrubber compares it, and so does a start that reads the segment. It does not show
// which batch differs, so all of them then count as corrupt.

var errOtherBatches = fmt.Errorf("%w: its batches have other offsets, leader epochs or CRCs than "+
	"the log has written", ErrCorrupt)

// batchSum covers the batches in the last bytes of a segment. It begins again at a truncation, and
// at a start that does not read the whole segment. The scrubber completes it. Zero covers nothing.
type batchSum struct {
	size int64
	hash uint32
}

func (s *batchSum) add(size, lastOffset int64, epoch int32, crc uint32) {
	const odd = 0x9e3779b1 // each step is reversible, so a change of one value changes the result
	s.size += size
	low, high := uint32(lastOffset), uint32(lastOffset>>32)
	for _, v := range [...]uint32{low, high, uint32(epoch), crc} {
		s.hash = (s.hash ^ v) * odd
		s.hash ^= s.hash >> 15
	}
}

// pack returns a number that is not negative.
func (s batchSum) pack() int64 {
	if s.size > math.MaxInt32 {
		return 0
	}
	return s.size<<32 | int64(s.hash)
}

func unpackBatchSum(v int64) batchSum { return batchSum{v >> 32, uint32(v)} }

// mayHaveOutdatedRuns reports whether the sum has yet to decide on batches that contradict the log's
// epochs. An earlier version of the file can begin with the same CRC, if a producer has retried that
// batch after a truncation.
func (s *segment) mayHaveOutdatedRuns() bool { return s.sums.batches.size > 0 && !s.hasOddEpochs }

// sumCheck compares all batches of a file, in order, with a segment's batchSum.
type sumCheck struct {
	size       int64 // of the segment; -1: it is changing, and nothing is compared
	want       batchSum
	got, whole batchSum
}

// newSumCheck is for a reader of the first size bytes of a segment.
func newSumCheck(g *segment, size int64) sumCheck {
	if size != g.size || g.cuts > 0 {
		return sumCheck{size: -1}
	}
	return sumCheck{size: size, want: g.sums.batches}
}

func (c *sumCheck) add(h *record.Header) {
	if c.whole.size >= c.size-c.want.size {
		c.got.add(int64(h.Size), h.LastOffset(), h.LeaderEpoch, h.CRC)
	}
	c.whole.add(int64(h.Size), h.LastOffset(), h.LeaderEpoch, h.CRC)
}

// addValid takes the spans of a walk.
func (c *sumCheck) addValid(spans ...Span) {
	for i := range spans {
		if spans[i].Kind == SpanValid {
			c.add(&spans[i].Header)
		}
	}
}

// isComplete reports whether the batches so far have exactly the segment's size.
func (c *sumCheck) isComplete() bool { return c.whole.size == c.size }

func (c *sumCheck) differs() bool { return c.isComplete() && c.got != c.want }
