package storage

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// recoveryRules are a Walker's checks for a log whose epochs and end are not known yet. They last
// through all segments of one recovery. A nil value checks nothing.
type recoveryRules struct {
	// stored is the epoch checkpoint. After a crash it may lack epochs, or be ahead of the files.
	// So it can confirm a batch's epoch, but not refute it.
	stored epochCache
	ends   []int64 // offsets at which a checkpoint or a producer snapshot shows a batch's end
	hasGap bool    // the manifest says that the log has copied a gap

	epoch int32 // the highest of the valid batches so far
	gaps  int   // before the valid batches so far
}

func (r *recoveryRules) onValid(b *placement) {
	if r == nil {
		return
	}
	if r.epoch = max(r.epoch, b.Header.LeaderEpoch); b.expected < b.From {
		r.gaps++
	}
}

// checkEpoch validates the epoch of the batch after the run. Epochs must not go back. The last
// batch of the run is to blame if it alone is out of order.
func (r *recoveryRules) checkEpoch(w *Walker, h *record.Header) (blamesLast bool, problem error) {
	if r == nil || h.LeaderEpoch < 0 { // messages of version 0 or 1 have none
		return false, nil
	}
	before, highest := r.epoch, r.epoch
	for i := range w.run {
		before, highest = highest, max(highest, w.run[i].Header.LeaderEpoch)
	}
	if h.LeaderEpoch >= highest {
		return false, nil
	}
	blamesLast = before <= h.LeaderEpoch && r.stored.epochAt(w.expected()-1) != highest
	if !blamesLast && w.expected() < w.o.Durable {
		return false, nil // old versions of Kafka wrote such runs; see SegmentCheck.foreign
	}
	return blamesLast, fmt.Errorf("%w: leader epoch %d follows epoch %d at offset %d", ErrCorrupt,
		h.LeaderEpoch, highest, h.BaseOffset)
}

// checkLast validates the offset of the log's last batch, which is the last one of the run. After
// a flipped bit the replica would skip the offsets before it, and never fetch them.
//
// A gap before it may be the cleaner's instead, and the topic's configuration is not known yet. So
// another file must show that the log ended where it would without the gap. Or one bit must explain
// the gap, in a log without any other sign of compaction.
func (r *recoveryRules) checkLast(w *Walker) error {
	n := len(w.run)
	if r == nil || n == 0 {
		return nil
	}
	last := &w.run[n-1]
	if last.Header.IsLegacy() || slices.Contains(r.ends, last.To) {
		return nil
	}
	isWrong := false
	switch {
	case n == 1 && w.open != nil:
		isWrong = w.open.Kind == SpanCorrupt && w.open.claimedEnd(last.Pos) != last.From
	case last.expected < last.From:
		isOneBit := differInOneBit(last.From, last.expected)
		looksCompacted := r.hasGap || r.gaps > 0 || w.o.CompactedBelow > 0 ||
			n > 1 && w.run[0].expected < w.run[0].From && w.open == nil
		isWrong = isOneBit && !looksCompacted ||
			slices.Contains(r.ends, last.expected+last.To-last.From)
	}
	if !isWrong {
		return nil
	}
	return fmt.Errorf("%w: the log's last batch has offset %d, and %d was expected", ErrCorrupt,
		last.From, last.expected)
}

func differInOneBit(a, b int64) bool { return bits.OnesCount64(uint64(a^b)) == 1 }

// claimedEnd is the offset after an invalid range that ends at a position, if the range is a single
// batch whose header agrees with itself. Otherwise it is -1.
func (s *Span) claimedEnd(end int64) int64 {
	h := &s.Header
	if s.Pos+int64(h.Size) != end || h.IsLegacy() || h.Count != h.LastOffsetDelta+1 || h.Count < 1 {
		return -1
	}
	return s.From + int64(h.Count)
}
