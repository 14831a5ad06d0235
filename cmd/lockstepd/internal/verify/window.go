package verify

import (
	"io"
	"os"
	"slices"

	"github.com/lockstep/lockstep/internal/base/directio"
)

const (
	chunkSize = 1 << 20
	blockSize = 4 << 10
)

// window holds a part of a file in memory. Blocks that cannot be read appear as zeros.
type window struct {
	read       func(p []byte, pos int64) (int, error)
	onRead     func(n int)
	size       int64
	start      int64 // the position of buf
	buf        []byte
	unreadable []badBlock
}

type badBlock struct {
	pos int64
	err error
}

// open opens a file for reads that bypass the page cache, if its file system allows that.
func open(path string) (f *os.File, read func([]byte, int64) (int, error), err error) {
	if f, err = os.OpenFile(path, os.O_RDONLY|directio.Flag, 0); err == nil {
		read = func(p []byte, pos int64) (int, error) { return directio.ReadAt(f, p, pos) }
		if _, err = read(make([]byte, 1), 0); !directio.IsUnsupported(err) {
			return f, read, nil
		}
		f.Close()
	}
	if f, err = os.Open(path); err != nil {
		return nil, nil, err
	}
	return f, f.ReadAt, nil
}

// at returns n bytes from pos on, or all up to the file's end. They are valid until the next call.
func (w *window) at(pos int64, n int) []byte {
	end := min(pos+int64(n), w.size)
	if pos < w.start || pos > w.start+int64(len(w.buf)) {
		w.start, w.buf = pos, w.buf[:0]
	}
	if end > w.start+int64(len(w.buf)) {
		w.buf, w.start = w.buf[:copy(w.buf, w.buf[pos-w.start:])], pos
	}
	for end > w.start+int64(len(w.buf)) {
		w.extend()
	}
	return w.buf[pos-w.start : end-w.start]
}

func (w *window) extend() {
	pos := w.start + int64(len(w.buf))
	n := int(min(chunkSize-pos%blockSize, w.size-pos))
	w.buf = slices.Grow(w.buf, n)[:len(w.buf)+n]
	if p := w.buf[len(w.buf)-n:]; w.fill(p, pos) != nil {
		w.fillBlocks(p, pos)
	}
	w.onRead(n)
}

// fill reads p. Bytes that a truncation has taken since the file was opened appear as zeros.
func (w *window) fill(p []byte, pos int64) error {
	n, err := w.read(p, pos)
	clear(p[n:])
	if err == io.EOF {
		return nil
	}
	return err
}

// fillBlocks finds out which blocks of p cannot be read.
func (w *window) fillBlocks(p []byte, pos int64) {
	for len(p) > 0 {
		n := min(int(blockSize-pos%blockSize), len(p))
		if err := w.fill(p[:n], pos); err != nil {
			w.unreadable = append(w.unreadable, badBlock{pos - pos%blockSize, err})
		}
		p, pos = p[n:], pos+int64(n)
	}
}

// errorIn returns the error of a block in [from, to) that could not be read, or nil.
func (w *window) errorIn(from, to int64) error {
	for _, b := range w.unreadable {
		if b.pos < to && b.pos+blockSize > from {
			return b.err
		}
	}
	return nil
}
