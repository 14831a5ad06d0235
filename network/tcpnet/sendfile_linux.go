package tcpnet

import (
	"io"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/platform"
)

const haveSendfile = true

// sendfile sends a region from the page cache. The offset is ours, not the file's shared position,
// which connections would race for. io.EOF if the file ends before the region.
// While the peer takes nothing, the file is given back.
func (w *frameWriter) sendfile(r disk.Region) error {
	if w.raw == nil {
		raw, err := w.sock.SyscallConn()
		if err != nil {
			return err
		}
		w.raw = raw
	}
	pos, left := r.Pos, r.Len
	var failed error
	send := func(out uintptr) (finished bool) {
		failed = withHandle(r, func(in *os.File) error { return sendSome(int(out), in, &pos, &left) })
		return failed != syscall.EAGAIN
	}
	w.begin()
	before := left
	err := w.raw.Write(send)
	for err != nil && w.goesOn(left < before, err) {
		before = left
		err = w.raw.Write(send)
	}
	switch {
	case err != nil:
		return err
	case failed == nil, failed == io.EOF, platform.IsReset(failed):
		return failed
	}
	// An errno such as ETIMEDOUT may come from the file or from the socket, and some file systems
	// have no sendfile. Separate reads and writes show which it is.
	return w.readAndWrite(r, r.Len-left)
}

// sendSome sends until nothing is left, or the socket takes no more: EAGAIN.
func sendSome(out int, in *os.File, pos *int64, left *int) error {
	for *left > 0 {
		n, err := unix.Sendfile(out, int(in.Fd()), pos, *left)
		switch {
		case err == syscall.EINTR:
			continue
		case err != nil:
			return err
		case n == 0:
			return io.EOF
		}
		*left -= n
	}
	runtime.KeepAlive(in)
	return nil
}
