package fault

import (
	"time"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// outageAndDisk stops all nodes at once and replaces the disks of one. Each node returns at a random
// time before the end of the fault. The fault may exceed what min.insync.replicas tolerates: the
// checkers then allow the loss of the records that no surviving disk holds.
func (c *Chaos) outageAndDisk(s *Strike, replaced *cluster.Node) {
	if !replaced.Up() || !c.mayExceedBudget(s) || !c.mayReplace(s, replaced) ||
		!c.claim(s, "process "+replaced.Name) {
		return
	}
	way := s.Fault.Size % schedule.OutageWays
	down := []*cluster.Node{replaced}
	for _, n := range c.cluster.Machines {
		if n.Up() && c.claims["process "+n.Name] == nil {
			c.claim(s, "process "+n.Name)
			crash(n, way)
			down = append(down, n)
		}
	}
	replaced.CrashAndWipe()

	delays := c.drawDelays(s, len(down))
	switch s.Fault.Size - way {
	case schedule.ReplacedReturnsFirst:
		delays[0] = 0
	case schedule.ReplacedReturnsLast:
		delays[0] = s.Fault.For
	}
	c.startAfter(s, down, delays)
	s.did = happened
}

// crash ends a node in one of the ways of an outage.
func crash(n *cluster.Node, way int64) {
	if way == schedule.OutageLosesUnsynced {
		n.CrashWorst()
		return
	}
	n.Crash(way == schedule.OutageCutsPower)
}

// mayExceedBudget reports whether any number of brokers may lose data now. That needs eligible
// leader replicas (KIP-966): without them a broker that lost records stays in the ISR.
func (c *Chaos) mayExceedBudget(s *Strike) bool {
	img := c.cluster.NewestImage()
	s.Refused = !c.budget.unbounded && (img == nil || c.budget.suspended || !hasELR(img))
	return !s.Refused
}

// mayReplace reports whether the quorum survives the loss of a node's metadata log.
func (c *Chaos) mayReplace(s *Strike, n *cluster.Node) bool {
	s.Refused = n.IsController() && c.plan.Options.Cluster.Controllers > 0 || !c.mayForget(s, n)
	return !s.Refused
}

// drawDelays draws for each of some nodes how long it stays down, at most as long as the fault.
func (c *Chaos) drawDelays(s *Strike, nodes int) []time.Duration {
	random := c.rand(s.Fault)
	delays := make([]time.Duration, nodes)
	for i := range delays {
		delays[i] = time.Duration(random.Int64N(int64(s.Fault.For) + 1))
	}
	return delays
}

// startAfter starts each node after its delay, or when the fault ends if that comes first.
func (c *Chaos) startAfter(s *Strike, nodes []*cluster.Node, delays []time.Duration) {
	for i, n := range nodes {
		c.world.After(delays[i], func() {
			if !s.Ended {
				startIfDown(n)
			}
		})
	}
	s.undo = func() { startIfDown(nodes...) }
}

func startIfDown(nodes ...*cluster.Node) {
	for _, n := range nodes {
		if !n.Up() {
			n.Start()
		}
	}
}
