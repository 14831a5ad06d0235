package availability

import (
	"slices"

	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// partial is the faults of links that last, and on which only some bounds depend.
type partial struct {
	clients []string    // whose own bounds are paused
	links   [][2]string // between nodes; they carry records, but no metadata
}

// linkKinds affect only the link between Target and Peer, or without a Peer those of Target.
var linkKinds = []schedule.Kind{
	schedule.Delay, schedule.PartitionOne, schedule.PartitionTwo, schedule.HalfOpen,
	schedule.SlowLink, schedule.Clog, schedule.HoldMessage, schedule.RejectingFirewall,
	schedule.ResettingProxy, schedule.DropLargeFrames, schedule.LossyLink, schedule.DelayedLink,
}

// confine notes which bounds a partial fault pauses. It reports false if that may be all of them.
func (s *stretch) confine(k *fault.Strike) bool {
	if !slices.Contains(linkKinds, k.Fault.Kind) {
		return false
	}
	target, peer := s.Cluster.ByName(k.Target()), s.Cluster.ByName(k.Peer())
	switch {
	case !k.HasEffect(): // no message has met it yet
	case k.Fault.Kind.HasPeer() && !hasOneLink(k.Fault):
		return false
	case target == nil:
		s.partial.clients = append(s.partial.clients, k.Target())
	case !k.Fault.Kind.HasPeer():
		return false
	case peer == nil:
		s.partial.clients = append(s.partial.clients, k.Peer())
	case s.followsController(target, k) && s.followsController(peer, k):
		s.partial.links = append(s.partial.links, [2]string{k.Target(), k.Peer()})
	default:
		return false
	}
	return true
}

// followsController reports whether another node has been a node's active controller since before a
// fault. Two such nodes exchange no metadata, heartbeats or votes.
func (s *stretch) followsController(n *cluster.Node, k *fault.Strike) bool {
	o, active := s.office, s.office.controller
	isHealthy := func(n *cluster.Node) bool { return n != nil && s.conditionOf(n) == healthy }
	if active == n || !isHealthy(active) || !isHealthy(n) {
		return false
	}
	leader, epoch := n.Broker.Raft().LeaderAndEpoch()
	return leader == active.ID && epoch == o.controllerEpoch && o.controllerSince < k.Began
}

func (p *partial) hasLink(a, b string) bool {
	return slices.Contains(p.links, [2]string{a, b}) || slices.Contains(p.links, [2]string{b, a})
}

// excusesClient reports whether a client's bound is paused, because its links have a fault.
func (s *stretch) excusesClient(id judge.ID, host string) bool {
	return s.isCutOff(host) ||
		s.Ledger.Waives(id, judge.FaultLingers, slices.Contains(s.partial.clients, host))
}

// excusesGroup reports whether a member's link has a fault. Its late and repeated requests may
// keep the whole group rebalancing.
func (s *stretch) excusesGroup(id judge.ID, g *watchedGroup) bool {
	isMember := func(host string) bool {
		return s.Schedule.Options.IsMember(host) ||
			slices.ContainsFunc(g.members, func(m group.MemberView) bool { return m.ClientID == host })
	}
	return s.Ledger.Waives(id, judge.FaultLingers, slices.ContainsFunc(s.partial.clients, isMember))
}
