package kafkatest

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/serve"
)

// memory is a network without sockets. Nothing in it waits for the operating system, so a bubble of
// testing/synctest knows when all are at rest.
type memory struct {
	mu   sync.Mutex
	open map[string]*listener // by address
	all  []serve.Door
}

func newMemory(brokers int) *memory {
	m := &memory{open: map[string]*listener{}}
	for i := range brokers {
		m.all = append(m.all, &door{m, fmt.Sprintf("n%d:9092", i+1)})
	}
	return m
}

// Dial connects to a broker of a cluster that is InMemory. Clients take it as their dialer: kgo has
// kgo.Dialer(cluster.Dial).
func (c *Cluster) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	if c.network == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	c.network.mu.Lock()
	l := c.network.open[address]
	c.network.mu.Unlock()
	if l == nil {
		return nil, reject(address)
	}
	ours, theirs := net.Pipe()
	select {
	case l.dialled <- theirs:
		return ours, nil
	case <-l.closed:
		return nil, reject(address)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// reject fails a dial after a round trip. Without that time, a client that dials again at once
// would stop the clock of testing/synctest, and the broker would never return.
func reject(address string) error {
	time.Sleep(time.Millisecond)
	return &net.OpError{Op: "dial", Net: "memory", Addr: addr(address), Err: syscall.ECONNREFUSED}
}

// door implements serve.Door.
type door struct {
	network *memory
	address string
}

func (d *door) Addr() string { return d.address }

func (d *door) Open() (net.Listener, error) {
	l := &listener{door: d, dialled: make(chan net.Conn), closed: make(chan struct{})}
	d.network.mu.Lock()
	defer d.network.mu.Unlock()
	d.network.open[d.address] = l
	return l, nil
}

func (d *door) Close() {}

// listener implements net.Listener.
type listener struct {
	door    *door
	dialled chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.dialled:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Addr() net.Addr { return addr(l.door.address) }

func (l *listener) Close() error {
	l.once.Do(func() {
		l.door.network.mu.Lock()
		defer l.door.network.mu.Unlock()
		delete(l.door.network.open, l.door.address)
		close(l.closed)
	})
	return nil
}

// addr implements net.Addr.
type addr string

func (addr) Network() string  { return "memory" }
func (a addr) String() string { return string(a) }
