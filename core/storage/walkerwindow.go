package storage

import (
	"cmp"
	"fmt"
	"slices"
)

// sectorSize is the least that a disk fails to read or to write.
const sectorSize = 512

var errShortFile = fmt.Errorf("%w: the file ends early", ErrCorrupt)

// WalkRead is a read that a Walker needs.
type WalkRead struct {
	Buf []byte
	Pos int64
	// IsUncached says that the read must bypass the page cache.
	IsUncached bool
}

// window holds the part of a file that a Walker looks at. Unreadable sectors appear as zeros.
//
// After a failed read it bypasses the page cache, which fails for a whole folio of up to 2 MiB. If
// that read fails too, it repeats it sector by sector.
type window struct {
	size, chunk int64
	cachedBelow int64 // see WalkOptions

	start  int64 // the position of buf
	buf    []byte
	wanted int64 // the end of the bytes that the walker waits for
	read   WalkRead

	isUncached bool
	singlyTo   int64        // reads below this position take one sector
	unreadable []unreadable // in order
}

// unreadable is a run of sectors that could not be read.
type unreadable struct {
	pos, end int64
	err      error
}

func newWindow(o *WalkOptions) window {
	return window{
		size: o.Size, chunk: cmp.Or(o.chunk, scanChunk), start: o.pos,
		cachedBelow: o.cachedBelow, isUncached: o.Base >= o.cachedBelow,
	}
}

func (w *window) end() int64 { return w.start + int64(len(w.buf)) }

// at returns n bytes from pos on, or all up to the file's end. They are valid until nextRead. It
// returns false if they have to be read first.
func (w *window) at(pos int64, n int) ([]byte, bool) {
	if w.wanted = min(pos+int64(n), w.size); w.wanted > w.end() {
		return nil, false
	}
	return w.buf[pos-w.start : w.wanted-w.start], true
}

// rest returns the bytes that the window has from a position on.
func (w *window) rest(pos int64) []byte { return w.buf[min(pos, w.end())-w.start:] }

// mayUse reports whether the bytes in the window may stand for a batch that has an offset. If not,
// the window drops them, and reads them again past the page cache.
func (w *window) mayUse(offset int64) bool {
	if w.isUncached || offset < w.cachedBelow {
		return true
	}
	w.isUncached, w.buf = true, w.buf[:0]
	return false
}

// nextRead drops the bytes before a position, and plans the read that extends the window.
func (w *window) nextRead(keep int64) WalkRead {
	if keep > w.start {
		w.buf = w.buf[:copy(w.buf, w.rest(keep))]
		w.start = keep
	}
	pos := w.end()
	n := max(w.chunk, w.wanted-pos)
	if pos < w.singlyTo {
		n = sectorSize - pos%sectorSize
	}
	n = min(n, w.size-pos)
	w.buf = slices.Grow(w.buf, int(n))
	w.read = WalkRead{w.buf[len(w.buf) : len(w.buf)+int(n)], pos, w.isUncached}
	return w.read
}

// onRead takes the result of that read. Bytes that the file lacks count as unreadable: the zeros
// in their place could complete a batch, most of which end with a zero.
func (w *window) onRead(n int, err error) {
	pos, end := w.read.Pos, w.read.Pos+int64(len(w.read.Buf))
	switch {
	case err != nil && !w.isUncached:
		w.isUncached = true
		return
	case err != nil && pos >= w.singlyTo:
		w.singlyTo = end
		return
	case err != nil:
		n = 0
		w.noteUnreadable(pos, end, fmt.Errorf("the file cannot be read: %w", err))
	case n < len(w.read.Buf):
		w.noteUnreadable(pos+int64(n), end, errShortFile)
	}
	clear(w.read.Buf[n:])
	w.buf = w.buf[:end-w.start]
}

func (w *window) noteUnreadable(pos, end int64, err error) {
	if last := len(w.unreadable) - 1; last >= 0 && w.unreadable[last].end == pos {
		w.unreadable[last].end = end
		return
	}
	w.unreadable = append(w.unreadable, unreadable{pos, end, err})
}

// errorIn returns the error of a sector in [pos, end) that could not be read, or nil.
func (w *window) errorIn(pos, end int64) error {
	for _, u := range slices.Backward(w.unreadable) {
		if u.end <= pos {
			break
		}
		if u.pos < end {
			return u.err
		}
	}
	return nil
}
