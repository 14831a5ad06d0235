package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I10, the controller's role: a node's controller is active only while that node leads the quorum,
// and only after the node has committed a record of its own epoch. Otherwise the controller would
// respond from metadata that lacks committed records.

func (s *State) onControllerActive(n *node, e *event.Event) {
	n.term = e.Epoch
	r := s.find(n.id, s.metadata)
	cause := s.did(n.id, "activated its controller")
	s.compared(judge.I10)
	switch {
	case r == nil || r.role != leading || r.epoch != e.Epoch:
		s.violate("P4", "I10", cause, "controller %d became active in epoch %d, in which its node "+
			"does not lead the quorum", n.id, e.Epoch)
	case n.voters.committedIn != e.Epoch:
		s.violate("P4", "I10", cause, "controller %d became active in epoch %d before its node "+
			"had committed a record of that epoch", n.id, e.Epoch)
	}
}

// checkControllerResigned runs before a node changes its state in the quorum. The controller hears
// of a change after the event, so it must have resigned only by the next change at a later time.
func (s *State) checkControllerResigned(r *replica) {
	n := r.node
	if r.role == leading {
		n.ledUntil = s.now
	}
	if n.ledUntil == 0 || n.ledUntil == s.now {
		return
	}
	s.compared(judge.I10)
	if s.in.ControllerImage(n.id) != nil {
		cause := fmt.Sprintf("node %d stopped leading at %s", n.id, Seconds(n.ledUntil))
		s.violate("P4", "I10", cause,
			"controller %d is still active, though its node no longer leads the quorum", n.id)
	}
}
