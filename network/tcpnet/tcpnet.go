// Package tcpnet carries Kafka's frames over TCP.
//
// A connection has two goroutines. Its reader reads and decodes frames and hands them to the loop,
// as many at a time as came together; its writer takes all that the loop has queued and writes it
// at once. Where requests come one at a time there is nothing to gather, and the switches between
// goroutines cost more than the work: then the reader lends itself to the loop, and the loop tries to write the
// short answer itself. It never waits for a socket.
package tcpnet

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// Options are the limits of a Net. Zero values mean the defaults.
type Options struct {
	DialTimeout time.Duration // 10 s
	// WriteTimeout is how long one write, of at most maxWrite bytes, may take. A peer that we dialled is given up then,
	// and one that dialled us if MaxStuck is exceeded: it bounds for how long a peer that does not read can make us hold
	// its answers. 30 s.
	WriteTimeout time.Duration
	// IdleTimeout is how long a peer that dialled us may take nothing until it is given up. WriteTimeout.
	IdleTimeout time.Duration
	// MaxStuck is how many bytes may wait, on all connections, for peers that took nothing for WriteTimeout. 64 MiB.
	MaxStuck int64
	// FilesCheck is how often the files of keys and certificates are looked at: a stat of each. 10 s.
	FilesCheck time.Duration
	// Budget bounds the memory of accepted connections, and of those to leaders. Nil: nothing does.
	Budget *budget.Budget
	// StallTimeout is how long a connection may hold memory without progress while other
	// connections need that memory. 2 s.
	StallTimeout time.Duration
}

func (o Options) withDefaults() Options {
	if o.DialTimeout == 0 {
		o.DialTimeout = 10 * time.Second
	}
	if o.WriteTimeout == 0 {
		o.WriteTimeout = 30 * time.Second
	}
	if o.IdleTimeout == 0 {
		o.IdleTimeout = o.WriteTimeout
	}
	if o.MaxStuck == 0 {
		o.MaxStuck = maxStuck
	}
	if o.FilesCheck == 0 {
		o.FilesCheck = filesCheck
	}
	if o.StallTimeout == 0 {
		o.StallTimeout = defaultStallTimeout
	}
	return o
}

// Net implements network.Network for one loop.
type Net struct {
	loop   scheduler.Poster
	lend   lender // loop, if it is one
	opts   Options
	pool   *framePool
	ctx    context.Context // ends dials and accept backoffs
	cancel context.CancelFunc
	wg     sync.WaitGroup // every goroutine of this Net
	stuck  atomic.Int64   // see patience

	watchdog  watchdog
	lingering lingering

	mu        sync.Mutex
	closed    bool
	listeners map[*listener]struct{}
	conns     map[*conn]struct{}
	// identities are what encrypted connections go by, of each Protocol.TLS.
	identities map[string]*identity
}

// New returns a network whose callbacks run on loop.
func New(loop scheduler.Poster, o Options) *Net {
	ctx, cancel := context.WithCancel(context.Background())
	lend, _ := loop.(lender)
	n := &Net{
		loop: loop, lend: lend, opts: o.withDefaults(), pool: newFramePool(), ctx: ctx, cancel: cancel,
		listeners: make(map[*listener]struct{}), conns: make(map[*conn]struct{}), identities: make(map[string]*identity),
	}
	n.watchdog = watchdog{net: n, began: time.Now(), wake: make(chan struct{}, 1)}
	if o.Budget != nil {
		n.wg.Go(n.watchdog.run)
		n.wg.Go(n.watchSockets)
	}
	return n
}

// lender is a loop that may run turns on the goroutine that brings it work, and short system
// calls on the goroutine that ran the turns.
type lender interface {
	PostAndRun(f func())
	RunIO(job func() (done func()))
}

// postAndRun is Post by a goroutine with nothing better to do than to run f. It holds no lock.
func (n *Net) postAndRun(f func()) {
	if n.lend != nil {
		n.lend.PostAndRun(f)
	} else {
		n.loop.Post(f)
	}
}

// Close ends every listener, dial and connection and returns when their goroutines have ended.
// Their last callbacks are posted by then. It may be called from anywhere, also twice.
func (n *Net) Close() {
	n.mu.Lock()
	n.closed = true
	n.cancel()
	for l := range n.listeners { // order: none, all end at once
		l.sock.Close()
	}
	for c := range n.conns { // order: none, all end at once
		c.end(network.ErrClosed)
	}
	n.mu.Unlock()
	n.wg.Wait()
}

// spawn runs f on a goroutine that Close waits for; false if the Net is closed.
func (n *Net) spawn(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return false
	}
	n.wg.Go(f)
	return true
}

// serve starts a connection's goroutines; false, with the socket closed, if the Net is closed.
func (n *Net) serve(c *conn) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		c.sock.Close()
		return false
	}
	n.conns[c] = struct{}{}
	n.wg.Go(c.read)
	n.wg.Go(c.write)
	return true
}

func (n *Net) forget(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}

// Dial implements network.Network.
func (n *Net) Dial(addr network.Addr, p network.Protocol, h network.Handler, done func(network.Conn, error)) {
	ok := n.spawn(func() {
		d := net.Dialer{Timeout: n.opts.DialTimeout}
		sock, err := d.DialContext(n.ctx, "tcp", string(addr))
		if err != nil {
			n.loop.Post(func() { done(nil, dialError(n.ctx, err)) })
			return
		}
		var s *sealed
		if p.TLS != "" {
			if s, err = n.encryptTo(sock.(*net.TCPConn), p.TLS, addr); err != nil {
				sock.Close()
				n.loop.Post(func() { done(nil, dialError(n.ctx, err)) })
				return
			}
		}
		n.loop.Post(func() { n.dialed(sock.(*net.TCPConn), s, p, h, done) })
	})
	if !ok {
		n.loop.Post(func() { done(nil, network.ErrClosed) })
	}
}

// dialed runs on the loop.
func (n *Net) dialed(sock *net.TCPConn, s *sealed, p network.Protocol, h network.Handler, done func(network.Conn, error)) {
	c := newConn(n, sock, s, p, true)
	c.handler = h
	if !n.serve(c) {
		done(nil, network.ErrClosed)
		return
	}
	done(c, nil)
}
