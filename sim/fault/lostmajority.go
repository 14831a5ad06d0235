package fault

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// replaceMajority replaces the disks of all static voters but one, and formats them.
func (p *procedure) replaceMajority(n *cluster.Node) bool {
	survivor, lost := p.splitVoters(n)
	if p.hasDynamicVoters() || len(lost) < 2 || !p.mayExceedBudget() {
		return false
	}
	size, command := p.strike.Fault.Size, p.drawFormat()
	if size == schedule.FormattedAsNewCluster {
		command = cluster.FormatFirst
	}
	nodes, oldEnd := slices.Clone(lost), p.cluster.MetadataEnd()
	if size != schedule.SurvivorRuns {
		stop(survivor, schedule.OutageKills)
		nodes = append(nodes, survivor)
	}
	for _, n := range lost {
		n.Held = true
		n.ReplaceDisks(command)
	}
	p.witness.MajorityLost(command == cluster.FormatFirst)
	// A third of the new logs stay short, so that the survivor can win an election.
	if size == schedule.FormattedAsNewCluster && p.stream("use").IntN(3) > 0 {
		p.useNewCluster(oldEnd)
	}
	delays := p.drawDelays(len(nodes))
	if size != schedule.SurvivorRuns {
		for i := range lost {
			delays[i] /= 4
		}
		delays[len(lost)] = p.left()
	}
	p.start(nodes, delays, func() { p.watchMajority(survivor, lost) })
	return true
}

// noticeWithin is how long an operator takes to notice a mistaken format. A broker in a later epoch
// than the new cluster's does not stop; it only stays unready.
const noticeWithin = 10 * time.Second

// watchMajority waits until all nodes have the same metadata. A node stops instead if it has
// committed metadata that the new leader lacks. The operator then runs `lockstepd recover`.
func (p *procedure) watchMajority(survivor *cluster.Node, replaced []*cluster.Node) {
	deadline := p.world.Now().Add(noticeWithin)
	hasDiverged := func() bool {
		isNoticed := p.strike.Fault.Size == schedule.FormattedAsNewCluster && p.world.Now() >= deadline
		return isNoticed || slices.ContainsFunc(p.cluster.Present(), (*cluster.Node).HasDiverged)
	}
	isSettled := func() bool { return hasDiverged() || p.cluster.HasOneImage() }
	p.await("all nodes to have the same metadata", isSettled, func() {
		if !hasDiverged() {
			p.finish()
			return
		}
		p.stopAll()
		if p.strike.Fault.Size == schedule.FormattedAsNewCluster {
			p.ignored = replaced
		}
		p.recoverOn(survivor, nil, p.finish)
	})
}

// loseMajority takes the disks of all voters but one, or of all voters if a broker's disk is left.
// The operator stops the other nodes and runs `lockstepd recover` with copies of their directories.
func (p *procedure) loseMajority(n *cluster.Node) bool {
	survivor, lost := p.splitVoters(n)
	hasObserver := slices.ContainsFunc(p.cluster.Present(), func(n *cluster.Node) bool {
		return n != survivor && !slices.Contains(lost, n) && n.Ready && !n.Forgetful
	})
	if hasObserver && (len(lost) == 0 || p.strike.Fault.Size&schedule.AllVotersLost != 0) {
		lost = append(lost, survivor)
	}
	if len(lost) == 0 || !p.mayExceedBudget() {
		return false
	}
	rejoin := p.rejoinLater(lost...)
	p.stopAll()
	for _, n := range lost {
		n.ReplaceDisks(cluster.FormatJoin)
	}
	p.recoverOn(survivor, nil, rejoin)
	return true
}

func (p *procedure) stopAll() {
	for _, n := range p.cluster.Present() {
		stop(n, schedule.OutageKills)
	}
}

// recoverOn runs `lockstepd recover` on one of the stopped nodes, and then starts all in any order.
func (p *procedure) recoverOn(n *cluster.Node, voters []raft.Voter, then func()) {
	r := &recovery{procedure: p, node: n, voters: voters, then: func() {
		nodes := p.cluster.Present()
		p.start(nodes, p.drawDelays(len(nodes)), func() {
			p.await("all nodes to have the same metadata", p.cluster.HasOneImage, then)
		})
	}}
	if p.isInterrupted() {
		r.crashes = 1 + p.stream("crashes").IntN(2)
	}
	p.waitsFor = "lockstepd recover"
	r.run()
}

// splitVoters returns the voter that keeps its disks, n if it is a voter, and the other voters.
func (p *procedure) splitVoters(n *cluster.Node) (survivor *cluster.Node, lost []*cluster.Node) {
	for _, id := range p.cluster.QuorumVoters() {
		lost = append(lost, p.cluster.ByID(id))
	}
	at := max(slices.Index(lost, n), 0)
	survivor = lost[at]
	return survivor, slices.Delete(lost, at, at+1)
}
