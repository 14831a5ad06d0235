package simnet

import "github.com/lockstep/lockstep/scheduler"

// Reject has a's new connections to b refused, as by a firewall or a full accept queue. Existing
// connections stay. Calls nest: the way is open again when each has had its Admit.
func (n *Net) Reject(a, b string) { n.named(a, b).rejecting++ }

// Admit ends one Reject.
func (n *Net) Admit(a, b string) {
	l := n.named(a, b)
	l.rejecting = max(l.rejecting-1, 0) // HealAll may have ended it
}

// LastRefused returns when the process on a last learned that b refused a connection, for whatever
// reason; 0 if it never did.
func (n *Net) LastRefused(a, b string) scheduler.Instant { return n.named(a, b).refused }
