package main

import (
	"cmp"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// writeVector writes all buffers with one system call.
func writeVector(file *os.File, buffers [][]byte, pos int64) (int, error) {
	size := 0
	for _, b := range buffers {
		size += len(b)
	}
	n, err := unix.Pwritev(int(file.Fd()), buffers, pos)
	if err == nil && n < size {
		err = io.ErrShortWrite
	}
	return n, err
}

// sendFile sends head, and size bytes of a file from the page cache.
func sendFile(conn *net.TCPConn, head []byte, file *os.File, pos int64, size int) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	setCork(raw, 1)
	defer setCork(raw, 0)
	if _, err := conn.Write(head); err != nil {
		return err
	}
	var failed error
	err = raw.Write(func(socket uintptr) (isDone bool) {
		for failed = nil; size > 0 && (failed == nil || failed == unix.EINTR); {
			var n int
			if n, failed = unix.Sendfile(int(socket), int(file.Fd()), &pos, size); n == 0 {
				failed = io.ErrUnexpectedEOF
			}
			size -= max(n, 0)
		}
		return failed != unix.EAGAIN
	})
	return cmp.Or(err, failed)
}

// setCork sets TCP_CORK, unless the packets are as large as on loopback, where that is slower.
func setCork(raw syscall.RawConn, value int) {
	_ = raw.Control(func(socket uintptr) { // a write finds a socket that is broken
		payload, _ := unix.GetsockoptInt(int(socket), unix.IPPROTO_TCP, unix.TCP_MAXSEG)
		if payload < 16*kib {
			_ = unix.SetsockoptInt(int(socket), unix.IPPROTO_TCP, unix.TCP_CORK, value)
		}
	})
}

func startWriteBack(file *os.File) {
	_ = unix.SyncFileRange(int(file.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE) // an error stays for fsync
}
