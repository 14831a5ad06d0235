package availability

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A8, pauses: if a run's only fault is a pause, the cluster must not blame another node for it.
// These checks apply before the cluster is calm.

// suspicion is a node's decision that another node has failed.
type suspicion struct {
	by, of int32
	at     scheduler.Instant
}

type suspicions struct {
	fences  []suspicion // all after the last look
	preVote suspicion   // the latest
}

func (s *suspicions) observe(node int32, e *event.Event, now scheduler.Instant) {
	switch {
	case e.Kind == event.BrokerFenced:
		s.fences = append(s.fences, suspicion{node, e.Peer, now})
	case e.Kind == event.RaftBecame && e.Note == "prospective":
		s.preVote = suspicion{node, e.Peer, now}
	}
}

func (a *Checker) checkPause() {
	switch faults := a.Chaos.Active; {
	case len(faults) != 1 || faults[0].Fault.Kind != schedule.Pause:
	case faults[0].Ended:
		a.checkFenceAfterPause(faults[0])
	default:
		a.checkLeaderKept(faults[0])
	}
	a.suspicions.fences = a.suspicions.fences[:0]
}

// checkFenceAfterPause forbids a controller to blame a broker for its own long pause. The
// heartbeats of that time wait in the controller's sockets (KAFKA-15019).
func (a *Checker) checkFenceAfterPause(pause *fault.Strike) {
	length, session := pause.EndedAt.Sub(pause.Began), a.bounds.node.SessionTimeout
	until := pause.EndedAt.Add(min(session, cmp.Or(a.bounds.node.SilentFence(), session)) / 2)
	if length <= session*5/4 || a.last >= until || a.stretch.delays.hasFired {
		return
	}
	check := a.Ledger.Compare(judge.A8)
	for _, f := range a.suspicions.fences {
		if f.at >= pause.EndedAt && f.at < until && schedule.NodeName(f.by) == pause.Target() {
			a.fail(check, "controller %d fenced the healthy broker %d after its own pause of %s",
				f.by, f.of, length)
			return
		}
	}
}

// checkLeaderKept forbids a follower to start an election while only a third node is paused. It may
// query that node for the leader, but must not spend its whole fetch timeout there.
func (a *Checker) checkLeaderKept(pause *fault.Strike) {
	isOtherSite := func(x buggify.Armed) bool { return x.Site != buggify.RaftBackoff }
	b, leader := a.bounds, a.controller
	if leader == nil || leader.Name == pause.Target() || a.controllerSince >= pause.Began ||
		a.Cluster.FewestVoters() < 3 || slices.ContainsFunc(b.options.Buggify, isOtherSite) ||
		b.mayMissQuorum() || quorumFetchWait+b.step() >= b.node.QuorumFetchTimeout/2 {
		return
	}
	if check, v := a.Ledger.Compare(judge.A8), a.suspicions.preVote; v.at > pause.Began {
		a.fail(check, "voter %d became prospective while %s was paused, though controller %d is "+
			"healthy", v.by, pause.Target(), leader.ID)
	}
}
