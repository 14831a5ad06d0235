package network_test

import (
	"runtime"
	"testing"

	"github.com/lockstep/lockstep/network"
)

func (s *side) HungUp(network.Conn) {
	s.check()
	s.hungUp++
}

func TestCloseIsReportedAheadOfTheFramesThatAreHeldBack(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports a close before the bytes that precede it")
	}
	each(t, func(t *testing.T, x *fixture) {
		const n = 100
		s, c := defaultPair(t, x)
		c.conn.Send(chunks(pattern(10, 0)), nil)
		x.until(func() bool { return len(s.got) == 1 })
		s.conn.SetReading(false)
		sent := 1
		for range n - 1 {
			c.conn.Send(chunks(pattern(100, 0)), func(error) { sent++ })
		}
		x.until(func() bool { return sent == n })
		c.conn.Close()
		x.until(func() bool { return s.hungUp > 0 })
		if len(s.got) > 2 || s.closed > 0 {
			t.Fatalf("%d frames came, and %d closes", len(s.got), s.closed)
		}
		s.conn.SetReading(true)
		x.until(func() bool { return s.closed > 0 })
		if len(s.got) != n || s.hungUp != 1 {
			t.Errorf("%d of %d frames came; HungUp was called %d times", len(s.got), n, s.hungUp)
		}
	})
}
