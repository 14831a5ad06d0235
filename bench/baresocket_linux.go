package main

import (
	"io"
	"net"
	"syscall"
	"unsafe"
)

// rawSocket reads and writes without telling Go's scheduler. The socket never blocks, and an
// ordinary system call of an idle process wakes the runtime's monitor thread, which is a quarter
// of the cost of a small request.
type rawSocket struct {
	net.Conn
	raw syscall.RawConn
}

func withRawCalls(c net.Conn) net.Conn {
	raw, err := c.(*net.TCPConn).SyscallConn()
	must("a socket", err)
	return rawSocket{c, raw}
}

func (s rawSocket) Read(p []byte) (int, error) {
	if len(p) > bareBuffer {
		return s.Conn.Read(p)
	}
	n, err := rawCall(s.raw.Read, syscall.SYS_READ, p)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

func (s rawSocket) Write(p []byte) (int, error) {
	if len(p) > bareBuffer {
		return s.Conn.Write(p)
	}
	n, err := rawCall(s.raw.Write, syscall.SYS_WRITE, p)
	if err != nil || n == len(p) {
		return n, err
	}
	rest, err := s.Conn.Write(p[n:])
	return n + rest, err
}

func rawCall(whenReady func(func(uintptr) bool) error, call uintptr, p []byte) (int, error) {
	var n uintptr
	var errno syscall.Errno
	err := whenReady(func(fd uintptr) bool {
		n, _, errno = syscall.RawSyscall(
			call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)))
		return errno != syscall.EAGAIN
	})
	switch {
	case err != nil:
		return 0, err
	case errno != 0:
		return 0, errno
	}
	return int(n), nil
}
