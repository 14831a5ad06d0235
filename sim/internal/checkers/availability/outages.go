package availability

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The goals of P15 that no key changes.
const (
	crashGoal   = 1500 * time.Millisecond
	silenceGoal = 5 * time.Second
)

// outages is what A18 knows about the one failure of a run with a sentry.
type outages struct {
	*singleFailure
	window     outage.Window
	controller int32 // the active one when the failure began

	// At the last look. The nodes change their images in place, so these are copies.
	offset     int64
	placements map[event.Partition]placement

	reentries, leaderChanges int // after the goal
}

type placement struct {
	leader int32
	isr    []int32
}

// watchOutages returns nil if the run has no sentry, or its faults are not one failure.
func watchOutages(s *schedule.Schedule, b bounds, began scheduler.Instant) *outages {
	x, o := findSingleFailure(s), &s.Options
	if x == nil || !o.HasSentry() {
		return nil
	}
	// The goal counts from the sentry's next round, because only a request can meet the failure.
	round := (x.from + o.Sentry.Interval - 1).Truncate(o.Sentry.Interval)
	goals := [...]time.Duration{
		crashed: crashGoal, silenced: silenceGoal, degraded: b.node.ReplicaLagTimeMax + b.reaction(),
	}
	window := outage.Window{
		From: began.Add(round), To: began.Add(x.to),
		Goal: goals[x.severity], Timeout: o.Sentry.Timeout,
	}
	return &outages{singleFailure: x, window: window, placements: map[event.Partition]placement{}}
}

// observeOutages follows the controller until the failure, and counts the changes of leaders and
// the ISR expansions after the goal.
func (a *Checker) observeOutages() {
	x := a.outages
	if x == nil || a.now > x.window.To {
		return
	}
	if a.controller != nil && a.now <= x.window.From {
		x.controller = a.controller.ID
	}
	img := a.Cluster.NewestImage()
	if img == nil || img.Offset() <= x.offset {
		return
	}
	x.offset = img.Offset()
	img.Partitions(func(p *metadata.Partition) bool {
		if old, isKnown := x.placements[p.Key()]; isKnown && a.now > x.window.Deadline() {
			x.countChanges(old, p)
		}
		x.placements[p.Key()] = placement{p.Leader, slices.Clone(p.ISR)}
		return true
	})
}

func (x *outages) countChanges(old placement, p *metadata.Partition) {
	x.leaderChanges += asInt(p.Leader != old.leader)
	for _, id := range p.ISR {
		x.reentries += asInt(!slices.Contains(old.isr, id))
	}
}

// Outages returns what the sentry saw so far; nil unless the run has one, and a single failure.
func (a *Checker) Outages() *outage.Report {
	x := a.outages
	if x == nil {
		return nil
	}
	w := x.window
	w.To = min(w.To, a.World.Now())
	return &outage.Report{
		Goal: w.Goal, Operations: outage.Measure(a.Clients.SentryWaits(), w),
		Reentries: x.reentries, LeaderChanges: x.leaderChanges,
	}
}

// CheckOutages (A18) requires every operation of the sentry to work again by the goal, and to keep
// working. It runs at the end, so that a failed run has all its measurements and safety checks.
func (a *Checker) CheckOutages() {
	x := a.outages
	if x == nil || !survivesRacks(a.bounds.options, a.bounds.node) {
		return
	}
	waits := a.Clients.SentryWaits()
	for i := range waits {
		w := &waits[i]
		from, to := x.window.Clip(w)
		if from == to {
			continue
		}
		check, rule := a.Ledger.Compare(judge.A18).At(to), x.brokenRule(w, a.replicasOf(w))
		if rule != "" {
			check.Fail("P15", a.stretch.cause(), "the %s did not succeed from %s to %s, but %s (%s)",
				w.Lane, judge.Seconds(from), judge.Seconds(to), rule,
				cmp.Or(w.LastError, "no request failed"))
			return
		}
	}
}

func (a *Checker) replicasOf(w *outage.Wait) []int32 {
	if p := a.Cluster.Registration(w.Partition); p != nil {
		return p.Replicas
	}
	return nil
}

// lacksWitness reports whether the failure keeps a coordinator from confirming that it still leads.
// That takes the active controller, or all followers: any one of them may be its successor.
func (x *outages) lacksWitness(coordinator int32, replicas []int32) bool {
	isLost := func(id int32) bool { return x.isBetween(coordinator, id) }
	return isLost(x.controller) && slices.ContainsFunc(replicas, isLost)
}

// brokenRule says why a wait at a partition with some replicas is too long; empty if it is not.
func (x *outages) brokenRule(w *outage.Wait, replicas []int32) string {
	from, to := x.window.Clip(w)
	lacksWitness := func(id int32) bool { return x.lacksWitness(id, replicas) }
	hasWitness := !slices.ContainsFunc(w.Brokers, lacksWitness)
	switch waited := to.Sub(from); {
	case w.Operation == outage.OffsetFetch && hasWitness && waited > silenceGoal:
		return "a coordinator that reaches a witness must respond within " + silenceGoal.String()
	case waited <= x.window.Timeout || to <= x.window.Deadline():
		return ""
	case from > x.window.Deadline():
		return "operations must keep working after " + judge.Seconds(x.window.Deadline())
	}
	return "operations must work again " + x.window.Goal.String() + " after the failure"
}
