package fault

import (
	"slices"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// growQuorum turns one static voter into all voters of the schedule. The operator stops the
// nodes, lists the new voters in each server.properties, and starts all nodes in any order.
func (p *procedure) growQuorum(*cluster.Node) bool {
	if !p.cluster.MayGrow() {
		return false
	}
	p.cluster.NoteClusterID()
	p.stopAll()
	for _, n := range p.cluster.Grow() {
		n.Held, n.Command = true, p.drawFormat()
		if p.strike.Fault.Size == schedule.GrowsByContainers {
			n.Command = cluster.FormatAsContainer
		}
	}
	p.witness.VotersConfigured(p.cluster.QuorumVoters())
	nodes := slices.Clone(p.cluster.Machines)
	for _, n := range nodes {
		n.Reconfigure()
	}
	p.start(nodes, p.drawDelays(len(nodes)), p.finish)
	return true
}
