package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I17: throttled replication (KIP-73) holds back replicas that are not in sync, and no others. Clients wait for those in the ISR, and one that is
// held back for long falls out of it.

func (s *State) onReplicaThrottled(r *replica, e *event.Event) {
	s.compared(judge.I17)
	if s.knowsInSync(r, e) {
		s.violate("P9", "I17", s.did(r.node.id, fmt.Sprintf("throttled broker %d", e.Peer)), "broker %d throttled the "+
			"replication to broker %d of %s, though it is in the ISR", r.node.id, e.Peer, r.part.id)
	}
}

// knowsInSync reports whether the broker that holds back a replica knows it to be in the ISR: the leader by what the controller has
// told it last, the follower by its metadata.
func (s *State) knowsInSync(r *replica, e *event.Event) bool {
	if r.role == leading {
		return r.isrKnown && contains(r.isr, e.Peer)
	}
	img := s.in.Image(r.node.id)
	if img == nil {
		return false
	}
	reg := r.part.in(img)
	return reg != nil && contains(reg.ISR, e.Peer)
}
