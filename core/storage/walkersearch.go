package storage

import (
	"math"

	"github.com/lockstep/lockstep/core/record"
)

// batchSearch is a Walker's search for the first valid batch after an invalid one.
//
// A record's value may contain batches, or be full of bytes that look like their headers. So the
// search first tries the position at which the invalid batch claims to end. Elsewhere the header of
// a later batch, or the end of the file, must follow.
type batchSearch struct {
	isRunning bool
	hint      int64 // the position to try first; 0: none
	patience  int64 // the bytes that all searches of the walk may still checksum
}

// searchBatch moves w.pos to the next valid batch, or to the end of the file. It returns false if
// it has to wait for a read.
func (w *Walker) searchBatch() (hasBytes bool) {
	s := &w.search
	if s.hint > 0 {
		isBatch, hasBytes := w.mayResumeAt(s.hint, false)
		if !hasBytes {
			return false
		}
		if isBatch || s.hint == w.o.Size {
			w.pos, s.isRunning = s.hint, !isBatch
			return true
		}
		s.hint = 0
	}
	for ; w.pos < w.o.Size && s.patience > 0; w.pos++ {
		if isBatch, hasBytes := w.mayResumeAt(w.pos, true); isBatch || !hasBytes {
			s.isRunning = !isBatch
			return hasBytes
		}
	}
	w.pos = w.o.Size
	return true
}

// mayResumeAt reports whether a position has a batch that may follow the open range.
func (w *Walker) mayResumeAt(pos int64, needsSuccessor bool) (isBatch, hasBytes bool) {
	head, hasBytes := w.window.at(pos, record.HeaderSize)
	h, err := record.ParseHeader(head)
	if err != nil || !w.isPlausible(&h, pos) {
		return false, hasBytes
	}
	all, hasBytes := w.window.at(pos, h.Size+record.HeaderSize)
	if !hasBytes {
		return false, false
	}
	if rest := all[h.Size:]; needsSuccessor && len(rest) > 0 {
		if after, err := record.ParseHeader(rest); err != nil || after.BaseOffset < h.NextOffset() {
			return false, true
		}
	}
	c, _ := w.candidateAt(pos)
	if c.problem != nil {
		w.search.patience -= int64(h.Size)
	}
	return c.problem == nil, true
}

// isPlausible spares the search the checksums of bytes that only look like a header.
func (w *Walker) isPlausible(h *record.Header, pos int64) bool {
	fits := int64(h.Size) <= w.o.Size-pos && (w.o.largest == 0 || h.Size <= w.o.largest)
	return fits && w.check.next <= h.BaseOffset && h.BaseOffset < w.o.End &&
		h.BaseOffset-w.o.Base <= math.MaxInt32 &&
		0 <= h.Count && int64(h.Count) <= int64(h.LastOffsetDelta)+1
}
