package directio

import (
	"io"
	"os"
	"runtime"
	"syscall"
)

// Flag is the flag of open that bypasses the page cache; 0 on systems that have none.
const Flag = syscall.O_DIRECT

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
