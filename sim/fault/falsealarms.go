package fault

import (
	"time"

	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Faults that make a live node look as if its process had ended.

// rejectConnections is a firewall that responds with resets, to old connections and to new ones.
func (c *Chaos) rejectConnections(s *Strike, _ *cluster.Node) {
	ways := toAndFromPeer(c, s)
	switch {
	case s.Fault.Size == schedule.RejectAllNodes:
		ways = toAndFromNodes(c, s)
	case s.Fault.Size == schedule.RejectInbound && len(ways) > 0:
		ways = []direction{{s.peer, s.target}}
	}
	s.did = c.affects(ways, func(a simnet.Affected) int { return a.Rejected + a.Reset })
	s.undo = c.reject(s, ways)
	for _, w := range ways {
		c.cluster.Net.Reset(w.from, w.to)
	}
}

// reject refuses new connections on some ways until its result is called.
func (c *Chaos) reject(s *Strike, ways []direction) (undo func()) {
	for _, w := range ways {
		s.Claims = append(s.Claims, "reject "+w.String())
		c.cluster.Net.Reject(w.from, w.to)
	}
	return func() {
		for _, w := range ways {
			c.cluster.Net.Admit(w.from, w.to)
		}
	}
}

// resetRepeatedly is a proxy that accepts every connection, and soon resets it.
func (c *Chaos) resetRepeatedly(s *Strike, _ *cluster.Node) {
	if s.target == s.peer || s.peer == "" {
		return
	}
	hits := 0
	s.Claims = append(s.Claims, "proxy "+s.target+" "+s.peer)
	s.did = func() bool { return hits > 0 }
	c.repeat(s, time.Duration(s.Fault.Size)*time.Millisecond, func() {
		hits += c.cluster.Net.Reset(s.target, s.peer)
	})
}

// overloadBreath is how long an overloaded process runs between two stalls.
const overloadBreath = 5 * time.Millisecond

// overload stalls a process again and again. Its accept queue is full, which some systems report
// with a refusal, and it drops its connections to the controller as their requests time out.
func (c *Chaos) overload(s *Strike, n *cluster.Node) {
	if !n.Up() || !c.claim(s, "pause "+n.Name) {
		return
	}
	var inbound []direction
	for _, name := range schedule.HostNames(&c.plan.Options) {
		if name != n.Name {
			inbound = append(inbound, direction{name, n.Name})
		}
	}
	admit := c.reject(s, inbound)
	s.did, s.undo = happened, func() { admit(); n.Loop.Resume() }
	stall := max(time.Duration(s.Fault.Size)*time.Millisecond, time.Millisecond)
	c.repeat(s, stall+overloadBreath, func() {
		if active := c.cluster.Controller(); active != nil && active != n {
			c.cluster.Net.Reset(n.Name, active.Name)
		}
		n.Loop.Pause()
		c.world.After(stall, func() {
			if !s.Ended {
				n.Loop.Resume()
			}
		})
	})
}
