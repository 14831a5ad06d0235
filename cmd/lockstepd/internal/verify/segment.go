package verify

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

var errIncomplete = errors.New("the batch is incomplete")

// findings is the result for one file.
type findings struct {
	size         int64
	corrupt      []Range
	gaps         []Gap // outside the corrupt ranges; none in a compacted log
	hasBatches   bool
	endsAfterGap bool // the file's last batch is valid, and follows the last gap
}

func checkFile(f file, onRead func(n int)) (findings, error) {
	h, read, err := open(f.path)
	if err != nil {
		return findings{}, err
	}
	defer h.Close()
	info, err := h.Stat()
	if err != nil {
		return findings{}, err
	}
	// The epochs are read last: a broker checkpoints them before it rolls or closes the log.
	w := &walk{file: f, mayLackEpochs: f.mayLackEpochs(), epochs: f.epochs()}
	w.window = window{read: read, onRead: onRead, size: info.Size()}
	found := findings{size: info.Size(), corrupt: w.run()}
	found.hasBatches, found.endsAfterGap = w.at.pos > 0, w.isGapListed
	if f.end != noEnd && w.at.offset < f.end {
		w.gaps, found.endsAfterGap = append(w.gaps, Gap{w.at.offset, f.end - 1}), false
	}
	if len(w.gaps) > 0 && !f.isSnapshot && !f.isCompacted() {
		found.gaps = w.gaps
	}
	return found, nil
}

// walk goes through the batches of a file.
type walk struct {
	file   file
	epochs []storage.EpochEntry
	window window
	check  *storage.SegmentCheck
	// The last valid batch lies between last and at. The CRC covers neither its base offset nor its
	// leader epoch, so the next batch may still discredit it.
	last, at    place
	followsGap  bool
	isGapListed bool  // it is the last one of gaps
	gaps        []Gap // before valid batches

	mayLackEpochs bool // the checkpoint may not have the file's last epochs yet
}

// place is a position in a file, and the lowest offset that the batch there may have.
type place struct{ pos, offset int64 }

func (w *walk) run() (ranges []Range) {
	for w.continueAt(place{0, w.file.base}); ; {
		from, err := w.findInvalid()
		if err == nil {
			return ranges
		}
		to := w.nextValid(from)
		if to.pos == w.window.size && errors.Is(err, errIncomplete) && w.mayBeUnwritten() {
			return ranges
		}
		if w.isGapListed && from == w.last { // the gap was a wrong offset
			w.gaps = w.gaps[:len(w.gaps)-1]
		}
		ranges = append(ranges, w.describe(from, to, err))
		w.continueAt(to)
	}
}

func (w *walk) continueAt(p place) {
	w.last, w.at, w.followsGap, w.isGapListed = p, p, false, false
	w.check = storage.NewSegmentCheck(p.offset, w.file.end, w.epochs)
	if w.mayLackEpochs {
		w.check.AllowLaterEpochs()
	}
}

// findInvalid returns the place of the next invalid batch, and its problem; nil if there is none.
func (w *walk) findInvalid() (place, error) {
	for w.at.pos < w.window.size {
		b, err := w.batchAt(w.at.pos)
		if err == nil {
			err = w.check.Add(b)
		}
		switch {
		case err == nil:
			w.followsGap = b.BaseOffset() > w.at.offset
			// A compressed message set begins with its last offset.
			if w.isGapListed = w.followsGap && !b.IsLegacy(); w.isGapListed {
				w.gaps = append(w.gaps, Gap{w.at.offset, b.BaseOffset() - 1})
			}
			w.last, w.at = w.at, place{w.at.pos + int64(len(b)), b.NextOffset()}
		case w.check.End() != nil:
			return w.last, w.check.End()
		case w.followsGap && b != nil && b.BaseOffset() < w.at.offset:
			return w.last, err
		default:
			return w.at, err
		}
	}
	return w.last, w.check.End()
}

// batchAt returns the batch at a position. Its bytes are valid until the next read.
func (w *walk) batchAt(pos int64) (record.Batch, error) {
	head := w.window.at(pos, record.HeaderSize)
	h, err := record.ParseHeader(head)
	switch {
	case errors.Is(err, record.ErrShort) || len(bytes.Trim(head, "\x00")) == 0:
		return nil, errIncomplete
	case err != nil:
		return nil, errors.New("the batch has an invalid length or format version")
	case int64(h.Size) > w.window.size-pos:
		return nil, errIncomplete
	}
	b := w.window.at(pos, h.Size)
	return b, w.window.errorIn(pos, pos+int64(h.Size))
}

// mayBeUnwritten reports whether the log may end in the middle of the batch at w.at: a broker is
// writing it, or crashed before it was synced.
func (w *walk) mayBeUnwritten() bool {
	return w.file.end == noEnd && !w.file.isSnapshot && w.at.offset >= w.file.recoveryPoint() &&
		w.window.errorIn(w.at.pos, w.window.size) == nil
}

// nextValid searches for the first valid batch after the corrupt one at from.
func (w *walk) nextValid(from place) place {
	for pos := from.pos + 1; pos < w.window.size; pos++ {
		h, err := record.ParseHeader(w.window.at(pos, record.HeaderSize))
		if err != nil || !w.isPlausible(&h, from.offset) {
			continue
		}
		b, err := w.batchAt(pos)
		if err == nil && storage.NewSegmentCheck(from.offset, w.file.end, w.epochs).Add(b) == nil {
			return place{pos, b.BaseOffset()}
		}
	}
	return place{w.window.size, w.file.end}
}

// isPlausible spares nextValid the checksums of bytes that only look like a header. The offsets of
// a segment are within 31 bits of its base.
func (w *walk) isPlausible(h *record.Header, least int64) bool {
	return h.BaseOffset > least && h.BaseOffset < w.file.end && h.BaseOffset-w.file.base < 1<<31 &&
		(h.IsLegacy() || h.Count >= 0 && int64(h.Count) <= int64(h.LastOffsetDelta)+1)
}

func (w *walk) describe(from, to place, problem error) Range {
	if err := w.window.errorIn(from.pos, to.pos); err != nil {
		problem = fmt.Errorf("the file cannot be read: %w", err)
	}
	r := Range{
		File: w.file.path, Position: from.pos, Length: to.pos - from.pos,
		FirstOffset: from.offset, LastOffset: to.offset - 1,
		Problem: strings.TrimPrefix(problem.Error(), storage.ErrCorrupt.Error()+": "),
	}
	if to.offset == noEnd {
		r.LastOffset = -1
	}
	if w.file.isSnapshot {
		r.FirstOffset, r.LastOffset = -1, -1
	}
	return r
}
