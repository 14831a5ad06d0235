package tier

import (
	"errors"
	"fmt"
	"sort"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// block is consecutive whole batches of a remote segment.
type block struct {
	of *cachedSegment
	bounds
	frame   *network.Frame // nil while the load is queued
	batches []batchEnd
	ready   bool

	isAhead   bool // it was read ahead, before a reader asked for it
	isAwaited bool // a reader has asked for it while it was read ahead
	served    bool
	finished  bool // its last batch was served
	usedAt    scheduler.Instant
}

// bounds is what is known of a block before it is read.
type bounds struct {
	pos, end    int64 // in the log object; a batch begins at pos
	endsAtBatch bool  // else the block ends with the last whole batch before end
	// floor is the end of the batch before the block, or -1 if that is unknown.
	floor int64
	// indexed is the offset that the index has for pos, or -1.
	indexed int64
}

// batchEnd is where a batch ends.
type batchEnd struct {
	next int64 // offset
	end  int32 // position in the block
}

func (b *block) tableBytes() int64 { return int64(cap(b.batches)) * 16 }

// firstOffset is the base offset of a ready block's first batch.
func (b *block) firstOffset() int64 { return record.Batch(b.frame.Bytes).BaseOffset() }

// nextOffset is the offset after a ready block.
func (b *block) nextOffset() int64 { return b.batches[len(b.batches)-1].next }

// find returns the first batch that ends after offset.
func (b *block) find(offset int64) int {
	return sort.Search(len(b.batches), func(i int) bool { return b.batches[i].next > offset })
}

// position is where batch i begins in the block.
func (b *block) position(i int) int {
	if i == 0 {
		return 0
	}
	return int(b.batches[i-1].end)
}

// verified is the result of verify.
type verified struct {
	batches   []batchEnd // the good ones at the block's start
	err       error      // why the next batch is not good
	firstSize int64      // of a first batch that is larger than the block
}

// verify checks the batches of a block, off the loop. buf ends with the header of the batch after
// the block, unless the segment ends before.
//
// The CRC of a batch covers neither its base offset nor its leader epoch. The epoch must be the one
// in the segment's metadata. A batch that does not continue its predecessor may follow a gap that
// compaction left, or have a corrupt offset; it is good only if it ends before its successor.
func verify(buf []byte, s *remotelog.Segment, b bounds) (v verified) {
	limit, size := int(b.end-b.pos), int(int64(s.Size)-b.pos)
	next, isAnchored := max(b.floor, s.Start), true
	fail := func(at int, format string, args ...any) verified {
		if !isAnchored {
			v.batches = v.batches[:len(v.batches)-1]
		}
		v.err = fmt.Errorf("%w: the batch at byte %d %s", remotelog.ErrCorrupt, b.pos+int64(at),
			fmt.Sprintf(format, args...))
		return v
	}
	for at := 0; at < size; {
		h, err := record.ParseHeader(buf[at:])
		switch {
		case errors.Is(err, record.ErrShort) || err == nil && h.Size > size-at:
			return fail(at, "exceeds the segment")
		case err != nil:
			return fail(at, "has no valid header")
		case h.BaseOffset < next || h.LastOffsetDelta < 0 || h.BaseOffset > s.End-int64(h.LastOffsetDelta):
			return fail(at, "has offset %d, outside of %d to %d", h.BaseOffset, next, s.End)
		case len(v.batches) == 1 && b.indexed >= next && b.indexed < h.BaseOffset,
			at == 0 && b.indexed >= 0 && h.LastOffset() > b.indexed,
			at == 0 && h.Size == size && h.LastOffset() < b.indexed:
			return fail(0, "does not have offset %d, which the index names", b.indexed)
		}
		isAnchored = true
		switch {
		case at+h.Size > limit && at < limit && b.endsAtBatch:
			return fail(at, "does not end where the index says")
		case at+h.Size > limit:
			v.firstSize = int64(h.Size)
			return v
		case !record.Batch(buf[at : at+h.Size]).CheckCRC():
			return fail(at, "fails its CRC")
		case !fitsEpoch(h.LeaderEpoch, epochAt(s, h.LastOffset())):
			return fail(at, "has leader epoch %d instead of %d", h.LeaderEpoch,
				epochAt(s, h.LastOffset()))
		}
		isAnchored = h.BaseOffset == next && (at > 0 || b.floor >= 0) || h.LastOffset() == b.indexed
		at, next = at+h.Size, h.NextOffset()
		v.batches = append(v.batches, batchEnd{next, int32(at)})
	}
	return v
}

// fitsEpoch accepts -1 on both sides. Old message formats have no epoch, and Kafka records none for
// the part of a segment that lies below the log start.
func fitsEpoch(ofBatch, recorded int32) bool {
	return ofBatch == -1 || recorded == -1 || ofBatch == recorded
}

func epochAt(s *remotelog.Segment, offset int64) int32 {
	n := sort.Search(len(s.Epochs), func(i int) bool { return s.Epochs[i].Start > offset })
	if n == 0 {
		return -1
	}
	return s.Epochs[n-1].Epoch
}
