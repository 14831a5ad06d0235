package wire

import (
	"time"

	"github.com/lockstep/lockstep/network"
)

// WasRefused reports whether the last failure on this lane's connection to an address was a
// refused dial.
func (p *Peers) WasRefused(to network.Addr) bool {
	q := p.byAddr[to]
	return q != nil && q.refused
}

// ResetBackoff lets the next request to an address dial at once.
func (p *Peers) ResetBackoff(to network.Addr) {
	if q := p.byAddr[to]; q != nil {
		q.retryAt = 0
	}
}

// OnReset sets a function that is called when the other side ends a working connection of this
// lane.
func (p *Peers) OnReset(f func(network.Addr)) { p.onReset = f }

// IsWaiting reports whether a request of this lane waits for a response from an address.
func (p *Peers) IsWaiting(to network.Addr) bool {
	q := p.byAddr[to]
	return q != nil && len(q.calls) > 0
}

// Shorten lets the requests that wait for an address time out at the latest when they are as old as
// timeout. Their callbacks run in a later turn.
func (p *Peers) Shorten(to network.Addr, timeout time.Duration) {
	if q := p.byAddr[to]; q != nil {
		for _, c := range q.calls {
			c.deadline = min(c.deadline, max(c.sentAt.Add(timeout), q.now()))
			q.wake(c.deadline)
		}
	}
}
