package fault

import (
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/sim/cluster"
)

// changeAddresses stops all nodes and moves every controller to another port. Static voters need
// only the new server.properties. Dynamic voters have their addresses in the metadata log, so the
// operator runs `lockstepd recover --voters` on one of them.
func (p *procedure) changeAddresses(n *cluster.Node) bool {
	if p.hasDynamicVoters() && p.cluster.QuorumLeader() == nil {
		return false // the operator needs the current voters, which only a leader reports
	}
	first, others := p.splitVoters(n)
	p.cluster.NoteClusterID()
	p.cluster.MoveControllers()
	p.stopAll()
	nodes := p.cluster.Present()
	for _, n := range nodes {
		n.Reconfigure()
	}
	if !p.hasDynamicVoters() {
		p.start(nodes, p.drawDelays(len(nodes)), p.finish)
		return true
	}
	var voters []raft.Voter
	for _, n := range append(others, first) {
		voters = append(voters, p.cluster.Voter(n.ID, n.MetaProperties().DirectoryID))
	}
	p.recoverOn(first, voters, p.finish)
	return true
}
