package tcpnet_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"
)

// queued returns the bytes in the server's sockets by the kernel's count, also in closed ones.
func (s *budgeted) queued() (sum int64) {
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		s.t.Fatal(err)
	}
	port := fmt.Sprintf(":%04X", netip.MustParseAddrPort(string(s.addr)).Port())
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); strings.HasSuffix(fields[1], port) {
			var sent, received int64
			fmt.Sscanf(fields[4], "%x:%x", &sent, &received)
			sum += sent + received
		}
	}
	return sum
}

func TestSocketsOfClientsThatReadNothingReturnToTheirShare(t *testing.T) {
	const clients = 400
	s := startBudgeted(t, 0, 200*time.Millisecond)
	for range clients {
		s.send(bytes.Repeat(order{response: 500 << 10, isRegion: true}.frame(), 2))
	}
	s.await("all requests", func() bool { return s.served.Load() == 2*clients })
	s.await("a close", func() bool { return s.Sockets.Usage().Closed > 0 })
	s.expectClosed("its socket holds", "the limit of sockets")
	s.await("room in the kernel", func() bool { return s.queued() <= s.Sockets.Limit() })
	s.expectResponse(order{response: 100})
}

func TestSocketsThatTheServerDoesNotReadReturnToTheirShare(t *testing.T) {
	s := startBudgeted(t, 0, 200*time.Millisecond)
	s.Client.Received.Add(s.Client.Received.Limit()) // so large requests wait
	request := order{size: mib}.frame()
	for range 200 {
		s.send(request)
	}
	s.expectClosed("its socket holds", "the limit of sockets")
	s.await("room in the kernel", func() bool { return s.queued() <= s.Sockets.Limit() })
	s.expectResponse(order{response: 100})
}

func TestClosedSocketDeliversItsBacklogWhileTheShareHasRoom(t *testing.T) {
	s := startBudgeted(t, 0, never)
	c := s.send(order{response: mib, isRegion: true}.frame())
	s.await("a backlog", func() bool { return s.queued() >= 32<<10 })
	c.(*net.TCPConn).CloseWrite()
	<-s.closed
	if n, err := io.Copy(io.Discard, c); err != nil {
		t.Errorf("after %d bytes: %v", n, err)
	}
}
