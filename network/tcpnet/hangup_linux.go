package tcpnet

import (
	"net"

	"golang.org/x/sys/unix"
)

// awaitHangUp waits until the peer has closed or reset the connection, and reads nothing. It
// returns false at the read deadline, or when this side closes the socket.
func awaitHangUp(sock *net.TCPConn) bool {
	raw, err := sock.SyscallConn()
	return err == nil && raw.Read(hasHungUp) == nil
}

func hasHungUp(fd uintptr) bool {
	events := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}} // POLLHUP, POLLERR are implied
	for {
		if n, err := unix.Poll(events, 0); err != unix.EINTR {
			return n > 0
		}
	}
}
