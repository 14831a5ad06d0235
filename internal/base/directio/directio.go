// Package directio reads files past the page cache.
package directio

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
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
	buf := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buf)
	for n < len(p) {
		skip := int((pos + int64(n)) % alignment)
		size := min((skip+len(p)-n+alignment-1)/alignment*alignment, bufferSize)
		got, err := readOnce(f, buf[:size], pos+int64(n-skip))
		if got > skip {
			n += copy(p[n:], buf[skip:got])
		}
		if errors.Is(err, io.EOF) {
			return n, nil
		}
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// IsUnsupported reports whether an open or a read failed because the file system rejects Flag.
func IsUnsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
}
