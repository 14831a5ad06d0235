package wire

import "github.com/lockstep/lockstep/network"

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
