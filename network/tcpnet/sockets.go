package tcpnet

import "sync/atomic"

// The kernel's buffers of accepted connections count against Budget.Sockets. Fixed sizes that fit
// all connections would be too small for a long-distance link. So the kernel sizes the buffers, and
// a goroutine measures what they hold.

const (
	// unsentParts: a socket takes one such part of the budget beyond what it can send at once.
	// Bytes in flight are not limited.
	unsentParts = 2048
	// fixedReceiveBuffer keeps a receive buffer at the size that it starts with on Linux.
	fixedReceiveBuffer = 64 << 10
	// minTunedBudget is the least budget with which receive buffers grow. One can reach 32 MiB.
	minTunedBudget = 256 << 20
	// overdueChecks is for how long the share may be full before any socket may be closed.
	overdueChecks = 3 * checksPerStall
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

// watchSockets keeps the share up to date, and frees memory once the share has been full for
// Options.StallTimeout, or holds twice its limit.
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
		fullFor = min(fullFor+1, overdueChecks)
		if fullFor >= checksPerStall || bytes >= 2*share.Limit() {
			freeSockets(share, holders, bytes-share.Limit(), fullFor == overdueChecks)
		}
	}
}

// measureSockets returns the connections whose sockets hold memory, and its sum.
func (n *Net) measureSockets() (holders []holder, bytes int64) {
	for _, c := range n.usedSockets() {
		u := &c.socket
		received, sent := socketMemory(c.sock)
		u.unchangedFor++
		if received != u.received || sent != u.sent {
			u.received, u.sent, u.unchangedFor = received, sent, 0
		}
		if u.bytes() > 0 {
			holders = append(holders, holder{c, u.bytes(), c.standing()})
			bytes += u.bytes()
		}
	}
	return holders, bytes
}

func (n *Net) usedSockets() (used []*conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns { // order: choose sorts them
		u := &c.socket
		hasSent := u.hasSent.Swap(false)
		if hasSent {
			u.unchangedFor = 0
		}
		mayHaveFilled := hasSent || u.isWriting.Load() || u.readerWaits.Load()
		if c.isSocketCounted() && (mayHaveFilled || u.bytes() > 0) {
			used = append(used, c)
		}
	}
	return used
}
