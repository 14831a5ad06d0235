package fault

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The operator looks a few times whether the throttle is gone: an earlier request may have been
// under way for long, and come last.
const (
	looksAtThrottle = 4
	liftAgainAfter  = 4 * time.Second
)

// reassignThrottled moves a replica as reassign does, while all brokers may replicate next to nothing of the topic but for replicas that are
// in sync (KIP-73). At the end the throttle is taken away, and the move can go on.
func (c *Chaos) reassignThrottled(s *Strike, p event.Partition, reg *metadata.Partition) {
	if !c.claim(s, "throttle") || !c.claim(s, "assignment of "+p.String()) {
		return
	}
	lift := func() { c.liftThrottle(p.Topic, looksAtThrottle) }
	isAnswered := false
	req, code := client.ThrottleRequest(p.Topic, s.Fault.Size/schedule.WaysToReassign)
	client.ThrottleOneSide(req, s.Fault.Side)
	c.operator.Ask(client.Wish{Req: req, Code: code, Over: s.isOver, Done: func(bool) {
		if isAnswered = true; s.Ended {
			lift()
			return
		}
		req, code := client.ReassignRequest(p, c.otherReplicas(reg, s.Fault.Size%schedule.WaysToReassign))
		c.wish(s, client.Wish{Req: req, Code: code})
	}})
	s.undo = func() {
		if isAnswered {
			lift()
		}
	}
}

func (c *Chaos) liftThrottle(topic string, times int) {
	req, code := client.ThrottleRequest(topic, client.Unthrottled)
	c.operator.Ask(client.Wish{Req: req, Code: code, Done: func(bool) {
		if times > 1 {
			c.world.After(liftAgainAfter, func() { c.liftThrottle(topic, times-1) })
		}
	}})
}
