package tcpnet

import (
	"context"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network"
)

// requestCost is charged with each frame for the request's fixed structures. It also covers a
// decoded request up to this size, so the usual Produce takes from one share only.
const requestCost = 1 << 10

// maxMemoryWait is how long a request waits for memory: the default request.timeout.ms of clients.
const maxMemoryWait = 30 * time.Second

// account is what a connection holds of the shares of one class. A connection that changes its
// class gets a new account, and its earlier frames settle with the old one.
type account struct {
	class             network.Class
	received, decoded budget.Holding
	responses         *budget.Share // nil: sent frames do not count
}

var _ network.Budgeted = (*conn)(nil)

// sharesOf returns the shares that connections of a class use.
func sharesOf(b *budget.Budget, class network.Class) budget.Class {
	return [...]budget.Class{
		network.Client: b.Client, network.Unauthenticated: b.Unauthenticated, network.Node: b.Node,
		network.Leader: {Received: b.LeaderResponses, Decoded: b.Node.Decoded},
	}[class]
}

// closing counts a connection that is closed for a share, and returns the error to close it with.
func closing(s *budget.Share, why string) error {
	return fmt.Errorf("%w: %s", network.ErrMemory, s.Closing(why))
}

// Settle implements network.Account.
func (a *account) Settle(received, decoded int64) {
	a.received.Release(received)
	if decoded > 0 {
		a.decoded.Release(decoded)
	}
}

// SetClass implements network.Budgeted.
func (c *conn) SetClass(class network.Class) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.classSet.Store(true)
	c.openAccount(class)
}

// openAccount moves the connection to a class, with its unsent responses. Holds mu.
func (c *conn) openAccount(class network.Class) {
	old := c.account.Load()
	isCounted := c.net.opts.Budget != nil && c.dialed == (class == network.Leader)
	if !isCounted || old != nil && old.class == class {
		return
	}
	shares := sharesOf(c.net.opts.Budget, class)
	a := &account{class: class, responses: shares.Responses}
	a.received.Share, a.decoded.Share = shares.Received, shares.Decoded
	if old != nil {
		old.responses.Add(-c.responses.charged)
		a.responses.Add(c.responses.charged)
	}
	c.account.Store(a)
}

// accountFor returns the account for a frame that begins with head; nil if there is no budget.
func (c *conn) accountFor(head []byte) *account {
	if classify := c.proto.Load().Classify; classify != nil && !c.classSet.Load() {
		class := classify(head)
		c.mu.Lock()
		if !c.classSet.Load() {
			c.openAccount(class)
		}
		c.mu.Unlock()
	}
	return c.account.Load()
}

// reservation is the memory of the frame that the reader is working on.
type reservation struct {
	conn    *conn
	deliver func() // hands earlier frames to the loop, which alone can free their memory

	account           *account // nil: nothing is reserved
	received, decoded int64
	perByte           time.Duration // see arrived
}

// reserveFrame takes the memory of a whole frame before its body is read. If frames took memory
// as their bytes arrive, many half-read frames could fill the share and none could finish.
func (r *reservation) reserveFrame(size int, head []byte) error {
	if r == nil {
		return nil
	}
	a := r.conn.accountFor(head)
	if a == nil {
		return nil
	}
	if !a.received.CanEverTake(int64(size)) {
		return closing(a.received.Share, fmt.Sprintf("rejected a request of %d bytes", size))
	}
	n := a.received.Charge(int64(capacityFor(size) + requestCost))
	if err := r.take(&a.received, n); err != nil {
		return err
	}
	r.account, r.received, r.decoded = a, n, 0
	return nil
}

// reserveDecoded takes the memory that decoding the frame will allocate.
func (r *reservation) reserveDecoded(p *network.Protocol, frame []byte) error {
	if r.account == nil || p.Cost == nil {
		return nil
	}
	n, h := int64(p.Cost(frame)), &r.account.decoded
	if n <= requestCost {
		return nil
	}
	if !h.CanEverTake(n) {
		return closing(h.Share, fmt.Sprintf("rejected a request that takes %d bytes decoded", n))
	}
	n = h.Charge(n)
	if err := r.take(h, n); err != nil {
		return err
	}
	r.decoded = n
	return nil
}

func (r *reservation) take(h *budget.Holding, n int64) error {
	if h.TryTake(n) {
		return nil
	}
	r.deliver()
	r.conn.beginWait()
	defer r.conn.endWait()
	ctx, cancel := context.WithTimeout(r.conn.ctx, maxMemoryWait)
	defer cancel()
	switch {
	case h.Take(ctx, n, r.conn.net.watchdog.alert):
		return nil
	case r.conn.ctx.Err() != nil:
		return network.ErrClosed
	}
	return closing(h.Share, fmt.Sprintf("a request waited %v for memory", maxMemoryWait))
}

// handOver makes the reserved memory the frame's.
func (r *reservation) handOver(f *network.Frame) {
	if r.account != nil {
		f.Charge(r.account, r.received, r.decoded)
		r.account = nil
	}
}

// cancel returns the memory of a frame that will not be delivered.
func (r *reservation) cancel() {
	if r.account != nil {
		r.account.Settle(r.received, r.decoded)
		r.account = nil
	}
}

// awaitRest starts the clock for a frame of size bytes that has not arrived whole.
func (r *reservation) awaitRest(size int) {
	if r != nil && r.account != nil {
		r.perByte = maxMemoryWait / time.Duration(size)
		r.conn.sendDue.Store(r.conn.net.watchdog.deadline())
	}
}

// arrived gives the sender more time for n bytes that it has sent. A sender that is too slow to
// finish within maxMemoryWait runs out of time, and so does a fast one that stops.
func (r *reservation) arrived(n int, isLast bool) {
	if r == nil || r.account == nil {
		return
	}
	due := &r.conn.sendDue
	if isLast {
		due.Store(0)
		return
	}
	due.Store(min(due.Load()+int64(r.perByte)*int64(n), r.conn.net.watchdog.deadline()))
}

// buffers lends a connection large buffers as long as the budget has room for them. Connections
// between nodes always get them. The zero value has no budget.
type buffers struct {
	conn  *conn
	taken int64
}

// take reports whether the connection may use a buffer of n bytes until release. Buffers above
// scratchSize get only half of the share: the smaller ones matter more.
func (b *buffers) take(n int) bool {
	if b.conn == nil {
		return true
	}
	if a := b.conn.account.Load(); a == nil || a.class == network.Node || b.conn.dialed {
		return true
	}
	share := b.conn.net.opts.Budget.Buffers
	ceiling := share.Limit()
	if n > 2*scratchSize {
		ceiling /= 2
	}
	if !share.TakeBelow(int64(n), ceiling) {
		return false
	}
	b.taken += int64(n)
	return true
}

func (b *buffers) release() {
	if b.taken > 0 {
		b.conn.net.opts.Budget.Buffers.Add(-b.taken)
		b.taken = 0
	}
}
