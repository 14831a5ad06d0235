package tcpnet_test

import (
	"crypto/tls"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

// budgetedTLS is a server with TLS and the smallest budget, which responds to each frame.
func budgetedTLS(t *testing.T) *budgeted {
	s := &budgeted{Budget: budget.New(budget.Minimum, 0), t: t, closed: make(chan error, 1000)}
	file := filepath.Join(t.TempDir(), "own.pem")
	writeFile(t, file, testcerts.New("test authority").Issue("x").PEM())
	p := network.Protocol{Decode: raw, MaxFrame: mib, TLS: "OUTSIDE"}
	accept := func(network.Conn) network.Handler { return handler{s.serve, s.closed} }
	l, n, addr := server(t, tcpnet.Options{Budget: s.Budget, DialTimeout: time.Minute}, p, accept)
	if err := <-secure(t, l, n, "OUTSIDE", file); err != nil {
		t.Fatal(err)
	}
	s.addr = addr
	return s
}

// liveBytes collects twice, because pools keep their memory for one collection.
func liveBytes() int64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// Records of growing size make TLS double its buffer.
func TestTLSConnectionTakesNoMoreThanTheBudgetCounts(t *testing.T) {
	const count, stacks = 100, 8 << 10 // the stacks of idle goroutines shrink only slowly
	s := budgetedTLS(t)
	before := liveBytes()
	config := &tls.Config{InsecureSkipVerify: true, DynamicRecordSizingDisabled: true}
	for range count {
		c := tls.Client(dial(t, s.addr), config) // only the server keeps its TLS state
		for _, size := range []int{15_000, 100_000, 100_000} {
			if _, err := c.Write(order{size: size, response: size}.frame()); err != nil {
				t.Fatal(err)
			}
			if _, err := io.CopyN(io.Discard, c, int64(4+size)); err != nil {
				t.Fatal(err)
			}
		}
	}
	each := stacks + (liveBytes()-before-s.Buffers.Usage().Used)/count
	if t.Logf("%d bytes a connection", each); each > budget.TLSConnectionCost {
		t.Errorf("the budget counts %d bytes", budget.TLSConnectionCost)
	}
}

func TestLongTLSHandshakesTakeFromTheShareOfBuffers(t *testing.T) {
	s := budgetedTLS(t)
	// Records of a ClientHello of 65,535 bytes, without its end.
	var hello []byte
	for range 4 {
		hello = append(append(hello, 22, 3, 1, 16000>>8, 16000&0xff), make([]byte, 16000)...)
	}
	copy(hello[5:], []byte{1, 0, 0xff, 0xff})
	var conns []net.Conn
	for range 30 {
		conns = append(conns, s.send(hello))
	}
	s.expectClosed("rejected a TLS handshake", "buffers")
	s.expectEmptyAfter(conns...)
}
