package tcpnet

import (
	"io"
	"net"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// largePacket is the payload from which on a socket is not corked. With an MTU of 1500 the cork
// saves 30 % of the CPU time. With the 64 KiB of loopback it halves the rate.
const largePacket = 16 << 10

// sendfile sends a region from the page cache, in pieces of maxWrite. io.EOF if the file ends
// before the region.
func (w *frameWriter) sendfile(r disk.Region) error {
	if w.raw == nil {
		raw, err := w.sock.SyscallConn()
		if err != nil {
			return err
		}
		w.raw, w.needsCork = raw, packetBytes(w.sock) < largePacket
	}
	w.setCork(w.needsCork)
	if err := w.flush(); err != nil {
		return err
	}
	for done := 0; done < r.Len; {
		n, failed, err := w.sendPiece(r, done)
		done += n
		switch {
		case err != nil:
			return err
		case failed == io.EOF, platform.IsReset(failed):
			return failed
		case failed != nil:
			// An errno such as ETIMEDOUT may come from the file or from the socket, and some file
			// systems have no sendfile. Separate reads and writes show which it is.
			return w.copyRegion(r, done)
		}
	}
	return nil
}

// sendPiece sends up to maxWrite bytes of a region from byte at on. failed is the error of the
// system call, and err that of the wait for the socket. During that wait the file is given back.
//
// The position is ours, not the file's shared one, which connections would race for.
func (w *frameWriter) sendPiece(r disk.Region, at int) (sent int, failed, err error) {
	size := min(r.Len-at, maxWrite)
	pos, left := r.Pos+int64(at), size
	send := func(out uintptr) (finished bool) {
		failed = withHandle(r, func(in *os.File) error { return sendSome(int(out), in, &pos, &left) })
		return failed != syscall.EAGAIN
	}
	w.begin()
	before := left
	err = w.raw.Write(send)
	for err != nil && w.goesOn(left < before, err) {
		before = left
		err = w.raw.Write(send)
	}
	return size - left, failed, err
}

// packetBytes is the most payload that a packet of the socket has.
func packetBytes(sock *net.TCPConn) (size int) {
	control(sock, func(fd int) {
		size, _ = unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_MAXSEG)
	})
	return size
}

// setCork makes the socket hold back a packet that is not full, or send it.
func (w *frameWriter) setCork(on bool) {
	if w.isCorked == on {
		return
	}
	w.isCorked = on
	value := 0
	if on {
		value = 1
	}
	_ = w.raw.Control(func(fd uintptr) { // the next write finds a socket that is broken
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_CORK, value)
	})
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
