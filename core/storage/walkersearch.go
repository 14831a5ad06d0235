package storage

import (
	"math"

	"github.com/lockstep/lockstep/core/record"
)

// batchSearch is a Walker's search for the first valid batch after an invalid one.
//
// It first tries the position at which the invalid batch claims to end. A batch anywhere else may be
// a part of a record's value, or of a block that the device has written to the wrong place. So valid
// batches must lead from there to the end of the file, or to a batch's header in a later block.
type batchSearch struct {
	isRunning bool
	hint      int64 // the position to try first; 0: none
	hintedAt  int64 // the offset that the batch there must have; -1: any
	patience  int64 // the bytes that all searches of the walk may still checksum
}

// blockSize is what file systems usually write as one piece.
const blockSize = 4 << 10

// searchAfter starts the search after a batch that the walk has rejected at w.pos. It should have
// begun at an offset.
//
// Invalid bytes at the size that the file had at a clean shutdown are the rest of another file,
// which the log has partly overwritten. No batch after them is the log's.
func (w *Walker) searchAfter(h *record.Header, offset int64) {
	if w.pos > 0 && w.pos == w.o.closedSize {
		w.pos = w.o.Size
		return
	}
	s := &w.search
	s.isRunning, s.hint, s.hintedAt = true, 0, offset+int64(h.LastOffsetDelta)+1
	if h.Size > 0 && int64(h.Size) <= w.o.Size-w.pos {
		s.hint = w.pos + int64(h.Size)
	}
	if h.IsLegacy() || offset < w.o.CompactedBelow {
		s.hintedAt = -1
	}
	w.pos++
}

// searchHere starts the search with the batch at w.pos.
func (w *Walker) searchHere() {
	w.search.isRunning, w.search.hint, w.search.hintedAt = true, w.pos, -1
}

// searchBatch moves w.pos to the next valid batch, or to the end of the file. It returns false if
// it has to wait for a read.
func (w *Walker) searchBatch() (hasBytes bool) {
	s := &w.search
	for s.hint > 0 {
		h, hasBytes := w.batchAt(s.hint, w.check.next)
		if !hasBytes {
			return false
		}
		if h.Size > 0 && (s.hintedAt < 0 || s.hintedAt == h.BaseOffset) || s.hint == w.o.Size {
			w.pos, s.isRunning = s.hint, false
			return true
		}
		head, _ := w.window.at(s.hint, record.HeaderSize)
		h, err := record.ParseHeader(head)
		if s.hint += int64(h.Size); err != nil || h.BaseOffset != s.hintedAt || s.hint > w.o.Size {
			s.hint = 0
		}
		s.hintedAt = h.NextOffset() // that batch is invalid too, but its header is in place
	}
	for ; w.pos < w.o.Size && s.patience > 0; w.pos++ {
		// A batch's length is not zero. Kafka's preallocated files end with up to 1 GiB of zeros.
		w.pos += int64(max(leadingZeros(w.window.rest(w.pos))-record.HeaderSize, 0))
		if isBatch, hasBytes := w.leadsOutOfBlock(w.pos); isBatch || !hasBytes {
			s.isRunning = !isBatch
			return hasBytes
		}
	}
	w.pos = w.o.Size
	return true
}

// leadsOutOfBlock reports whether valid batches lead from a position to the end of the file, or to
// a header after the position's block.
func (w *Walker) leadsOutOfBlock(pos int64) (leads, hasBytes bool) {
	blockEnd, next := pos-pos%blockSize+blockSize, w.check.next
	for pos < w.o.Size {
		if pos > blockEnd {
			head, hasBytes := w.window.at(pos, record.HeaderSize)
			h, err := record.ParseHeader(head)
			return err == nil && h.BaseOffset >= next, hasBytes
		}
		h, hasBytes := w.batchAt(pos, next)
		if h.Size == 0 {
			return false, hasBytes
		}
		pos, next = pos+int64(h.Size), h.NextOffset()
	}
	return true, true
}

// batchAt returns the header of a valid batch at a position, if it has the offset next or a later
// one. Otherwise the header is zero.
func (w *Walker) batchAt(pos, next int64) (_ record.Header, hasBytes bool) {
	head, hasBytes := w.window.at(pos, record.HeaderSize)
	if h, err := record.ParseHeader(head); err != nil || h.BaseOffset < next || !w.isPlausible(&h) {
		return record.Header{}, hasBytes
	}
	c, hasBytes := w.candidateAt(pos)
	if w.search.patience -= int64(len(c.bytes)); !hasBytes || c.problem != nil {
		return record.Header{}, hasBytes
	}
	return c.header, true
}

// isPlausible spares the search the checksums of bytes that only look like a header.
func (w *Walker) isPlausible(h *record.Header) bool {
	return h.BaseOffset < w.o.End && h.BaseOffset-w.o.Base <= math.MaxInt32 &&
		0 <= h.Count && int64(h.Count) <= int64(h.LastOffsetDelta)+1
}
