package directio

import (
	"errors"
	"io"
	"os"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Flag is the flag of open that bypasses the page cache; 0 on systems that have none.
const Flag = syscall.O_DIRECT

// Reopen opens a file again with Flag, even if it has no name any more. That is unsupported
// without /proc.
func Reopen(f *os.File) (*os.File, error) {
	defer runtime.KeepAlive(f)
	link := "/proc/self/fd/" + strconv.Itoa(int(f.Fd()))
	again, err := os.OpenFile(link, os.O_RDONLY|Flag, 0)
	if errors.Is(err, syscall.ENOENT) {
		return nil, errors.ErrUnsupported
	}
	return again, err
}

// Evict asks the kernel to drop the clean pages that hold a range, so that the next read of it
// reaches the device. It is the substitute for Flag, and the kernel may ignore it.
func Evict(f *os.File, pos, n int64) {
	defer runtime.KeepAlive(f)
	page := int64(os.Getpagesize())
	from, to := pos/page*page, (pos+n)/page*page+page
	_ = unix.Fadvise(int(f.Fd()), from, to-from, unix.FADV_DONTNEED)
}

// readOnce makes one system call: after a short read, the next position would not be aligned.
func readOnce(f *os.File, p []byte, pos int64) (int, error) {
	defer runtime.KeepAlive(f)
	for {
		n, err := syscall.Pread(int(f.Fd()), p, pos)
		switch {
		case err == syscall.EINTR:
			continue
		case err != nil:
			return 0, &os.PathError{Op: "read", Path: f.Name(), Err: err}
		case n == 0 || n%alignment != 0:
			return n, io.EOF
		}
		return n, nil
	}
}
