package tcpnet

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep/lockstep/network"
)

// IsCorked reports whether the kernel holds back a packet of a connection that is not full.
func IsCorked(c network.Conn) (isCorked bool) {
	control(c.(*conn).sock, func(fd int) {
		value, _ := unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_CORK)
		isCorked = value != 0
	})
	return isCorked
}
