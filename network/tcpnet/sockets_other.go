//go:build !linux

package tcpnet

import "net"

// socketMemory needs Linux, which charges socket buffers to a container.
func socketMemory(*net.TCPConn) (received, sent int64) { return 0, 0 }

func limitUnsent(*net.TCPConn, int64) {}
