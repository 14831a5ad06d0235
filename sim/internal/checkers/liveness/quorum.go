package liveness

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// quorum is who leads the quorum, and since when that may have been heard of.
type quorum struct {
	leader, epoch int32                       // the newest
	elected       scheduler.Instant           // then
	changed       map[int32]scheduler.Instant // by node: when it last became something, or had other voters
	stirred       scheduler.Instant           // when a fault last began or ended, or one went on that lets old messages arrive
	faults        [2]int                      // begun, ended: what stirred is measured by
	running       []scheduler.Instant         // by place in the cluster's nodes: since when it runs without a pause and with its disk
	heard         []scheduler.Instant         // scratch
}

// observe notes who was elected, and since when each node is what it is.
func (q *quorum) observe(id int32, e *event.Event, now scheduler.Instant) {
	if q.changed == nil {
		q.changed = make(map[int32]scheduler.Instant)
	}
	q.changed[id] = now
	if e.Kind == event.RaftBecame && e.Note == "leader" && e.Epoch > q.epoch {
		q.leader, q.epoch, q.elected = id, e.Epoch, now
	}
}

// checkQuorum looks for a leader that should have resigned (KAFKA-15489).
func (s *Progress) checkQuorum(now scheduler.Instant) {
	s.stir(now)
	for i, n := range s.Cluster.Machines {
		if !n.Up() || !n.IsController() || n.Broker.Raft() == nil {
			continue
		}
		r := n.Broker.Raft()
		if r.State() != "leader" || r.Failure() != nil {
			continue // or it led when its disk failed, and has done nothing since
		}
		s.checkSuccessor(n, r, s.quorum.running[i], now)
		s.checkMajority(n, r, s.quorum.running[i], now)
	}
}

// checkSuccessor: a majority has voted for a leader's successor, so that nobody follows the old one any more.
func (s *Progress) checkSuccessor(n *cluster.Node, r *raft.Node, running, now scheduler.Instant) {
	q := &s.quorum
	_, epoch := r.LeaderAndEpoch()
	check := s.Ledger.Compare(judge.LV)
	if n.ID == q.leader || epoch >= q.epoch || now.Sub(max(q.elected, q.stirred, running)) <= s.Schedule.Options.Cluster.GivesUpWithin() {
		return
	}
	check.Fail("P9", fmt.Sprintf("node %d was elected at %s", q.leader, judge.Seconds(q.elected)),
		"node %d still leads the quorum in epoch %d, though a majority made node %d its leader in "+
			"epoch %d", n.ID, epoch, q.leader, q.epoch)
}

// checkMajority: no frame of a majority of the voters, itself included, has reached a leader for longer than it may lead without one.
func (s *Progress) checkMajority(n *cluster.Node, r *raft.Node, running, now scheduler.Instant) {
	q := &s.quorum
	q.heard = q.heard[:0]
	for _, v := range r.Voters() {
		heard := now // from itself
		if v.ID != n.ID {
			heard = s.Cluster.Net.LastHeard(schedule.NodeName(v.ID), n.Name)
		}
		q.heard = append(q.heard, heard)
	}
	slices.Sort(q.heard)
	last := q.heard[(len(q.heard)-1)/2] // as many are as late or later as make a majority
	check := s.Ledger.Compare(judge.LV)
	if now.Sub(max(last, q.changed[n.ID], running)) <= s.Schedule.Options.Cluster.GivesUpWithin() {
		return
	}
	_, epoch := r.LeaderAndEpoch()
	check.Fail("P9", "the last message arrived at "+judge.Seconds(last),
		"node %d still leads the quorum in epoch %d, though no majority of the voters has "+
			"contacted it for %s", n.ID, epoch, judge.Seconds(scheduler.Instant(now.Sub(last))))
}

// stir notes what may have let a node stand still, or hear now what was said long ago.
func (s *Progress) stir(now scheduler.Instant) {
	q, c := &s.quorum, s.Chaos
	late := c.Lasts(func(k *fault.Strike) bool { return k.Fault.Kind.Has(schedule.HoldsMessages) })
	if faults := [2]int{len(c.Active), c.Ended}; late || faults != q.faults {
		q.faults, q.stirred = faults, now
	}
	for i, n := range s.Cluster.Machines {
		if len(q.running) <= i {
			q.running = append(q.running, now)
		}
		if !n.Up() || n.Loop.Paused() || s.isHeldUp(n.Name) {
			q.running[i] = now
		}
	}
}

// isHeldUp reports whether a node waits for its disk before it does anything.
func (s *Progress) isHeldUp(host string) bool {
	return s.Chaos.Lasts(func(k *fault.Strike) bool {
		return (k.Fault.Kind.Has(schedule.SlowsDisk|schedule.FillsDisk) || k.Fault.Kind == schedule.FailingDisk) && k.Strikes(host)
	})
}
