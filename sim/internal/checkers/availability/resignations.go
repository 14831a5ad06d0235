package availability

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A15: a leader resigns only for the cause that it names.

// cutOffReason is the Note of a hand-over by a leader that no follower reaches.
const cutOffReason = "cut-off"

// resignationsOverlap is for how long a controller may connect a leader's resignation with an
// earlier one: the leader repeats each for a second, and the controller allows a gap of a second.
const resignationsOverlap = 2 * time.Second

// resignations is the current series of a broker's resignations as cut off.
type resignations struct{ first, last scheduler.Instant }

func (a *Checker) onResignation(node int32, e *event.Event, now scheduler.Instant) {
	check, leader := a.Ledger.Compare(judge.A15), a.Cluster.ByID(node)
	if e.Note != cutOffReason {
		if !a.Chaos.HadCorruption(node, 0) && !a.hasHad(func(k *fault.Strike) bool {
			return k.Fault.Kind.Has(schedule.TakesDisk|schedule.SpoilsDisk) && k.Touches(leader.Name)
		}) {
			a.fail(check, "broker %d resigned from %s (%s), though no fault has changed its disk",
				node, e.Partition, e.Note)
		}
		return
	}
	a.halfAlive.noteResignation(node, now)
	for _, id := range leader.Broker.Replicas().Partition(e.Partition).ISR() {
		if id == node {
			continue
		}
		why := a.whyFollowerFetches(node, id, e, now)
		if why != "" && !a.Ledger.Waives(judge.A15, judge.TimeoutTight, a.bounds.mayMissFetch()) {
			a.fail(check, "broker %d resigned from %s as cut off, though %s", node, e.Partition, why)
			return
		}
	}
}

func (h *halfAlive) noteResignation(node int32, now scheduler.Instant) {
	if h.resigned == nil {
		h.resigned = map[int32]resignations{}
	}
	series, ok := h.resigned[node]
	if !ok {
		series.first = now
	} else if now.Sub(series.last) > 2*resignationsOverlap {
		series.first = now.Add(-resignationsOverlap)
	}
	h.resigned[node] = resignations{series.first, now}
}

// whyFollowerFetches returns the evidence that a follower reaches its leader, or "".
func (a *Checker) whyFollowerFetches(
	leader, follower int32, e *event.Event, now scheduler.Instant,
) string {
	a.stretch.observe(now)
	from, to := a.Cluster.ByID(follower).Name, a.Cluster.ByID(leader).Name
	since := now.Add(-a.bounds.node.ReplicaLagTimeMax - a.bounds.staleFetches())
	mayStop := func(k *fault.Strike) bool {
		if k.Fault.Kind.Has(schedule.FailsStore) || k.Ended && k.EndedAt < since {
			return false
		}
		n := a.Cluster.ByName(k.Target()) // a controller can withhold the metadata from a follower
		return k.Touches(from) || k.Touches(to) || n != nil && n.IsController()
	}
	x := a.paces[replicaOf{e.Partition, follower}]
	switch delays := a.stretch.delays; {
	case x.seen == a.now && x.leaderEpoch == e.Epoch && a.hasKeptUp(x, now):
		return "its follower " + from + " has kept up with its log"
	case !a.hasHad(mayStop) && (!delays.hasFired || delays.until < since):
		return "no recent fault can have kept its follower " + from + " from fetching"
	}
	return ""
}
