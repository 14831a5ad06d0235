package tcpnet

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network"
)

// The kernel's buffers of accepted connections count against Budget.Sockets. Fixed sizes that fit
// all connections would be too small for a long-distance link. So the kernel sizes the buffers, and
// a goroutine measures what they hold.

const (
	// unsentParts: a socket takes one such part of the budget beyond what it can send at once.
	// Bytes in flight are not limited.
	unsentParts = 2048
	minUnsent   = budget.Minimum / unsentParts
	// fixedReceiveBuffer keeps a receive buffer at the size that it starts with on Linux.
	fixedReceiveBuffer = 64 << 10
	// minTunedBudget is the least budget with which receive buffers grow. One can reach 32 MiB.
	minTunedBudget = 256 << 20
)

// socketUse is the kernel's memory for one connection.
type socketUse struct {
	// A socket fills only by a write, or while its reader waits. No other one is measured.
	hasSent, isWriting, readerWaits atomic.Bool

	// Only watchSockets uses these.
	received, sent int64 // bytes
	unchangedFor   int   // checks
}

func (u *socketUse) bytes() int64 { return u.received + u.sent }

func (c *conn) isSocketCounted() bool { return !c.dialed && c.net.opts.Budget != nil }

// limitSocket bounds what a new connection can take between two checks.
func (c *conn) limitSocket() {
	if !c.isSocketCounted() {
		return
	}
	total := c.net.opts.Budget.Total
	limitUnsent(c.sock, total/unsentParts)
	if total < minTunedBudget {
		c.sock.SetReadBuffer(fixedReceiveBuffer)
	}
}

// watchSockets keeps the share up to date. While the share is full it shrinks buffers, and
// after Options.StallTimeout it closes connections.
func (n *Net) watchSockets() {
	share := n.opts.Budget.Sockets
	var counted int64
	var fullFor int // checks; it falls as slowly as it rises, so clients gain little by reconnecting
	for n.pause(n.opts.StallTimeout / checksPerStall) {
		holders, bytes := n.measureSockets()
		share.Add(bytes - counted)
		counted = bytes
		if !share.IsFull() {
			fullFor = max(fullFor-1, 0)
			continue
		}
		shrinkBuffers(holders)
		if fullFor = min(fullFor+1, checksPerStall); fullFor == checksPerStall {
			n.closeHolders(holders, bytes-share.Limit())
		}
	}
}

// measureSockets returns the connections whose sockets hold memory, and its sum.
func (n *Net) measureSockets() (holders []*conn, bytes int64) {
	for _, c := range n.usedSockets() {
		u := &c.socket
		received, sent := socketMemory(c.sock)
		u.unchangedFor++
		if received != u.received || sent != u.sent {
			u.received, u.sent, u.unchangedFor = received, sent, 0
		}
		if u.bytes() > 0 {
			holders = append(holders, c)
			bytes += u.bytes()
		}
	}
	return holders, bytes
}

func (n *Net) usedSockets() (used []*conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns { // order: closeHolders sorts them
		u := &c.socket
		mayHaveFilled := u.hasSent.Swap(false) || u.isWriting.Load() || u.readerWaits.Load()
		if c.isSocketCounted() && (mayHaveFilled || u.bytes() > 0) {
			used = append(used, c)
		}
	}
	return used
}

// shrinkBuffers gives sockets with a backlog the buffers of the smallest budget. It drops nothing.
func shrinkBuffers(holders []*conn) {
	for _, c := range holders {
		if c.socket.sent > 4*minUnsent {
			limitUnsent(c.sock, minUnsent)
		}
		if c.socket.received > 4*fixedReceiveBuffer {
			c.sock.SetReadBuffer(fixedReceiveBuffer)
		}
	}
}

// closeHolders frees excess bytes. It begins with the clients that have left most bytes untouched
// for longest, and ends with other nodes.
func (n *Net) closeHolders(holders []*conn, excess int64) {
	blame := func(c *conn) int64 {
		if c.account.Load().class == network.Node {
			return 0
		}
		return c.socket.bytes() * int64(1+c.socket.unchangedFor)
	}
	slices.SortFunc(holders, func(a, b *conn) int {
		return cmp.Or(cmp.Compare(blame(b), blame(a)), cmp.Compare(b.socket.bytes(), a.socket.bytes()))
	})
	for _, c := range holders {
		if excess < 0 {
			return
		}
		excess -= c.socket.bytes()
		c.end(closing(n.opts.Budget.Sockets, fmt.Sprintf(
			"its socket holds %d bytes of requests and %d bytes of responses",
			c.socket.received, c.socket.sent)))
	}
}
