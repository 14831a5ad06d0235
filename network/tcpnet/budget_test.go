package tcpnet_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

const (
	never = time.Hour // as StallTimeout
	mib   = 1 << 20
)

// budgeted is a server with the smallest budget. Its clients have 14 MiB for requests, and 4 MiB
// each for decoded requests and responses.
type budgeted struct {
	*budget.Budget
	t       *testing.T
	addr    network.Addr
	closed  chan error
	regions file // of 1 MiB
	served  atomic.Int64
}

// order is what a request asks of a budgeted server.
type order struct {
	size, response, cost int
	class                network.Class
	isRegion, isHeld     bool // the response comes from a file; it is held and never sent
}

func (o order) frame() []byte {
	b := make([]byte, 4+max(o.size, 11))
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	binary.BigEndian.PutUint32(b[4:], uint32(o.response))
	binary.BigEndian.PutUint32(b[8:], uint32(o.cost))
	b[12] = byte(o.class)
	if o.isRegion {
		b[13] = 1
	}
	if o.isHeld {
		b[14] = 1
	}
	return b
}

func startBudgeted(t *testing.T, maxQueued int64, stall time.Duration) *budgeted {
	s := &budgeted{Budget: budget.New(budget.Minimum, maxQueued), t: t, closed: make(chan error, 1000)}
	s.regions = openFile(t, mib)
	p := network.Protocol{
		Decode: raw, MaxFrame: 100 * mib,
		Cost:     func(b []byte) int { return int(binary.BigEndian.Uint32(b[4:])) },
		Classify: func(b []byte) network.Class { return network.Class(b[8]) },
	}
	o := tcpnet.Options{Budget: s.Budget, StallTimeout: stall}
	accept := func(network.Conn) network.Handler { return handler{s.serve, s.closed} }
	_, _, s.addr = server(t, o, p, accept)
	return s
}

func (s *budgeted) serve(c network.Conn, f *network.Frame) {
	defer s.served.Add(1)
	defer f.Release()
	switch n := int(binary.BigEndian.Uint32(f.Bytes)); {
	case f.Bytes[9] == 1:
		c.Send(region(s.regions, n), nil)
	case f.Bytes[10] == 1:
		c.(network.Budgeted).HoldResponse(n)
	default:
		c.Send([]network.Chunk{{Bytes: make([]byte, n)}}, nil)
	}
}

// send writes on a new connection, in the background: the server may stop reading.
func (s *budgeted) send(b []byte) net.Conn {
	c := dial(s.t, s.addr)
	go c.Write(b)
	return c
}

// expectResponse sends a request on a new connection, and reads the response.
func (s *budgeted) expectResponse(o order) {
	s.t.Helper()
	c := s.send(o.frame())
	defer c.Close()
	c.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := io.CopyN(io.Discard, c, int64(4+o.response)); err != nil {
		s.t.Fatalf("%+v: %v", o, err)
	}
}

// expectClosed waits until the budget closes a connection with an error that has all the parts.
func (s *budgeted) expectClosed(parts ...string) {
	s.t.Helper()
	err := <-s.closed
	for !errors.Is(err, network.ErrMemory) {
		err = <-s.closed
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			s.t.Errorf("%q lacks %q", err, part)
		}
	}
}

func (s *budgeted) await(what string, isSo func() bool) {
	s.t.Helper()
	for end := time.Now().Add(time.Minute); !isSo(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("timed out: %s", what)
		}
	}
}

// expectEmptyAfter closes the connections, and waits until all their memory is returned.
func (s *budgeted) expectEmptyAfter(conns ...net.Conn) {
	s.t.Helper()
	for _, c := range conns {
		c.Close()
	}
	for _, share := range s.Shares() {
		s.await(share.Usage().Name+" is empty", func() bool { return share.Usage().Used == 0 })
	}
}

// unfinished opens connections that send most of a request and stop.
func (s *budgeted) unfinished(count int, o order) (conns []net.Conn) {
	for range count {
		conns = append(conns, s.send(o.frame()[:o.size-100]))
	}
	return conns
}

func TestUnfinishedRequestsStayWithinQueuedMaxRequestBytes(t *testing.T) {
	s := startBudgeted(t, 8*mib, never)
	conns, share := s.unfinished(10, order{size: 2 * mib}), s.Client.Received
	s.await("7 of 10 requests wait", func() bool { return share.Usage().Waiting == 7 })
	if used := share.Usage().Used; used > 8*mib {
		t.Errorf("%d bytes are in use", used)
	}
	s.expectResponse(order{size: 100 << 10})
	s.expectEmptyAfter(conns...)
}

func TestRequestsAboveQueuedMaxRequestBytesAreReadOneAtATime(t *testing.T) {
	for _, queued := range []int64{1, mib} {
		s := startBudgeted(t, queued, never)
		s.expectResponse(order{size: 2 * mib})
		conns, share := s.unfinished(3, order{size: 2 * mib}), s.Client.Received
		s.await("2 of 3 requests wait", func() bool { return share.Usage().Waiting == 2 })
		s.expectResponse(order{size: 10 << 10})
		s.expectEmptyAfter(conns...)
	}
}

func TestAFullClassDoesNotDelayTheOthers(t *testing.T) {
	classes := []network.Class{network.Client, network.Unauthenticated, network.Node}
	for _, full := range classes[:2] {
		s := startBudgeted(t, -1, never)
		conns := s.unfinished(70, order{size: 250 << 10, class: full})
		shares := []budget.Class{s.Client, s.Unauthenticated, s.Node}[full]
		s.await("requests wait", shares.Received.HasWaiters)
		for _, class := range classes {
			if class != full {
				s.expectResponse(order{size: 400 << 10, cost: 100 << 10, response: 100 << 10, class: class})
			}
		}
		s.expectResponse(order{size: 100, class: full})
		s.expectEmptyAfter(conns...)
	}
}

func TestStalledSenderIsClosedWhenAnotherRequestWaits(t *testing.T) {
	s := startBudgeted(t, -1, 20*time.Millisecond)
	conns, share := s.unfinished(1, order{size: 8 * mib}), s.Client.Received
	s.await("the first request has its memory", func() bool { return share.Usage().Used > 0 })
	conns = append(conns, s.send(order{size: 8 * mib}.frame()))
	s.expectClosed("too slowly", "client_requests", "memory.max.bytes")
	s.await("the second request is served", func() bool { return s.served.Load() == 1 })
	s.expectEmptyAfter(conns...)
}

func TestRequestThatCanNeverFitIsRejectedWithTheLimit(t *testing.T) {
	s := startBudgeted(t, mib, never)
	s.expectResponse(order{size: 14 * mib})
	s.send(order{size: 14*mib + 1}.frame())
	s.expectClosed("14680065 bytes", "1048576 bytes (queued.max.request.bytes), or 14680064 bytes")
	s.expectResponse(order{cost: 12 * mib})
	s.send(order{cost: 13 * mib}.frame())
	s.expectClosed("13631488 bytes decoded", "client_decoded", "memory.max.bytes=67108864")
	s.expectResponse(order{size: 20 * mib, cost: 20 * mib, class: network.Node})
	s.expectEmptyAfter()
}

// The reader has all these requests in its buffer, and only the loop can free their memory.
func TestPipelinedRequestsDoNotWaitForEachOther(t *testing.T) {
	s := startBudgeted(t, -1, never)
	c := s.send([]byte(strings.Repeat(string(order{cost: 3 * mib}.frame()), 50)))
	s.await("all are served", func() bool { return s.served.Load() == 50 })
	s.expectEmptyAfter(c)
}

func TestRequestsWaitUntilTheClientReadsItsResponses(t *testing.T) {
	const requests, size = 60, 2 * mib
	s := startBudgeted(t, -1, never)
	c := s.send([]byte(strings.Repeat(string(order{response: size}.frame()), requests)))
	r, share := bufio.NewReader(c), s.Client.Responses
	for range requests {
		if _, err := r.Discard(4 + size); err != nil {
			t.Fatal(err)
		}
		if used := share.Usage().Used; used > size {
			t.Fatalf("%d bytes of responses are in memory", used)
		}
	}
	s.expectEmptyAfter(c)
}

func TestLargeResponseIsDroppedWhileTheShareIsFull(t *testing.T) {
	s := startBudgeted(t, -1, never)
	unread := s.send(order{response: 64 * mib}.frame())
	s.await("the share is full", s.Client.Responses.IsFull)
	s.expectResponse(order{response: 1000})
	s.expectResponse(order{response: mib, class: network.Node})
	s.send(order{response: mib}.frame())
	s.expectClosed("dropped a response", "client_responses")
	s.expectEmptyAfter(unread)
}

func TestUnreadResponsesAreDroppedWhenTheShareIsFull(t *testing.T) {
	for _, o := range []order{{response: 64 * mib}, {response: 5 * mib, isHeld: true}} {
		s := startBudgeted(t, -1, 20*time.Millisecond)
		s.send(o.frame())
		s.expectClosed("does not read", "client_responses")
		s.expectEmptyAfter()
	}
}

func TestRecordsAreSentWithoutLargeBuffers(t *testing.T) {
	s := startBudgeted(t, -1, never)
	s.Buffers.Add(s.Buffers.Limit())
	records := make([]byte, mib)
	rand.NewChaCha8([32]byte{}).Read(records)
	if err := os.WriteFile(s.regions.Handle().Name(), records, 0o600); err != nil {
		t.Fatal(err)
	}
	encrypted := tls.Client(dial(t, s.listenWithTLS()), &tls.Config{InsecureSkipVerify: true})
	for _, c := range []net.Conn{dial(t, s.addr), encrypted} {
		for _, size := range []int{100, 20 << 10, mib} {
			c.Write(order{size: 200 << 10, response: size, isRegion: true}.frame())
			got := make([]byte, 4+size)
			if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got[4:], records[:size]) {
				t.Fatalf("%T: a region of %d bytes has changed: %v", c, size, err)
			}
		}
	}
}

func (s *budgeted) listenWithTLS() network.Addr {
	pem := filepath.Join(s.t.TempDir(), "own.pem")
	writeFile(s.t, pem, testcerts.New("test CA").Issue("x").PEM())
	p := network.Protocol{Decode: raw, MaxFrame: mib, TLS: "TLS"}
	accept := func(network.Conn) network.Handler { return handler{s.serve, s.closed} }
	l, n, addr := server(s.t, tcpnet.Options{Budget: s.Budget}, p, accept)
	if err := <-secure(s.t, l, n, p.TLS, pem); err != nil {
		s.t.Fatal(err)
	}
	return addr
}
