package quorum

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I10, the controller's role: a node's controller is active only while that node leads the quorum,
// and only after the node has committed a record of its own epoch. Otherwise the controller would
// respond from metadata that lacks committed records.

func (c *Checker) onControllerActive(n *logmodel.Node, e *event.Event) {
	r := c.Find(n.ID, c.Metadata)
	cause := c.Did(n.ID, "activated its controller")
	check := c.ledger.Compare(judge.I10)
	switch {
	case r == nil || r.Role != logmodel.Leading || r.Epoch != e.Epoch:
		check.Fail("P4", cause, "controller %d became active in epoch %d, in which its node "+
			"does not lead the quorum", n.ID, e.Epoch)
	case n.Voters.CommittedIn != e.Epoch:
		check.Fail("P4", cause, "controller %d became active in epoch %d before its node "+
			"had committed a record of that epoch", n.ID, e.Epoch)
	}
}

// checkControllerResigned runs before a node changes its state in the quorum. The controller hears
// of a change after the event, so it must have resigned only by the next change at a later time.
func (c *Checker) checkControllerResigned(r *logmodel.Replica) {
	n := r.Node
	if r.Role == logmodel.Leading {
		c.ledUntil[n.ID] = c.Now
	}
	if c.ledUntil[n.ID] == 0 || c.ledUntil[n.ID] == c.Now {
		return
	}
	if check := c.ledger.Compare(judge.I10); c.Inspector.ControllerImage(n.ID) != nil {
		cause := fmt.Sprintf("node %d stopped leading at %s", n.ID, judge.Seconds(c.ledUntil[n.ID]))
		check.Fail("P4", cause,
			"controller %d is still active, though its node no longer leads the quorum", n.ID)
	}
}
