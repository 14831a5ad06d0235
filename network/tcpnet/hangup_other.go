//go:build !linux

package tcpnet

import "net"

// awaitHangUp needs Linux. Elsewhere only the reader notices the end of a connection.
func awaitHangUp(*net.TCPConn) bool { return false }
