package tcpnet

import (
	"math"
	"net"

	"golang.org/x/sys/unix"
)

// socketMemory returns the bytes in the queues of a socket, or zeros if it is closed.
func socketMemory(sock *net.TCPConn) (received, sent int64) {
	control(sock, func(fd int) {
		in, _ := unix.IoctlGetUint32(fd, unix.SIOCINQ)
		out, _ := unix.IoctlGetUint32(fd, unix.SIOCOUTQ)
		received, sent = int64(in), int64(out)
	})
	return received, sent
}

// limitUnsent makes writes wait while the socket has that many bytes that it cannot send yet.
func limitUnsent(sock *net.TCPConn, bytes int64) {
	control(sock, func(fd int) {
		most := int(min(bytes, math.MaxInt32))
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, most)
	})
}

// control does nothing if the socket is closed.
func control(sock *net.TCPConn, use func(fd int)) {
	if raw, err := sock.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
