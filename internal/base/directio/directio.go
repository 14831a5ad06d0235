// Package directio reads files past the page cache.
package directio

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

const (
	// alignment is a multiple of the logical block size of common devices.
	alignment = 4 << 10
	// bufferSize holds a read of 1 MiB that begins anywhere in a block.
	bufferSize = 1<<20 + alignment
)

// Go's allocator puts objects of this size at the start of a page.
var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// ReadAt reads from a file that was opened with Flag, at any position and into any memory. It
// returns n < len(p) with a nil error only at the end of the file.
func ReadAt(f *os.File, p []byte, pos int64) (n int, err error) {
	for n < len(p) && err == nil {
		var got int
		if rest, at := p[n:], pos+int64(n); isAligned(rest, at) {
			got, err = readOnce(f, rest[:len(rest)-len(rest)%alignment], at)
		} else {
			got, err = readAndCopy(f, rest, at)
		}
		n += got
	}
	if err == io.EOF {
		return n, nil
	}
	return n, err
}

// isAligned reports whether the device can put at least one block straight into p.
func isAligned(p []byte, pos int64) bool {
	address := uintptr(unsafe.Pointer(unsafe.SliceData(p)))
	return len(p) >= alignment && pos%alignment == 0 && address%alignment == 0
}

// readAndCopy reads the start of p through an aligned buffer.
func readAndCopy(f *os.File, p []byte, pos int64) (int, error) {
	buf := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buf)
	skip := int(pos % alignment)
	size := min((skip+len(p)+alignment-1)/alignment*alignment, bufferSize)
	got, err := readOnce(f, buf[:size], pos-int64(skip))
	return copy(p, buf[min(skip, got):got]), err
}

// IsUnsupported reports whether an open or a read failed because the file system rejects Flag.
func IsUnsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
}
