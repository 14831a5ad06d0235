package availability

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A15: the controller takes partitions from a live broker only for a cause, from one broker at a
// time, and for the benefit of replicas that are better off. It does not give them straight back.

// halfAlive is what A15 remembers.
type halfAlive struct {
	steps map[int32]*halfAliveSteps // by controller, of its current epoch
}

// halfAliveSteps are the decisions of a controller. Their times are by its own clock.
type halfAliveSteps struct {
	demotions, handOvers []halfAliveStep
	cutOffs              []cutOffStep
	mistake              *halfAliveStep // the last demotion that ended within a session
}

type halfAliveStep struct {
	broker int32
	at     scheduler.Instant
	turn   uint64
	ended  scheduler.Instant // of a demotion; 0: not yet
}

func (a *Checker) onHalfAliveEvent(node int32, e *event.Event, now scheduler.Instant) {
	h := &a.halfAlive
	switch e.Kind {
	case event.ControllerActive:
		delete(h.steps, node)
	case event.HandOverRequested:
		a.onResignation(node, e)
	case event.LinkStalled:
		a.onLinkStalled(node, e, now)
	case event.NodeCutOff:
		a.onCutOff(node, e)
	case event.BrokerDemoted:
		a.onDemotion(node, e.Peer)
	case event.DemotionEnded:
		a.onDemotionEnded(node, e.Peer)
	case event.LeaderHandedOver:
		if e.Note == cutOffReason {
			a.onCutOffHandOver(node, e, now)
		}
	case event.PartitionChanged:
		if steps := h.steps[node]; steps != nil {
			a.checkElectionAfter(node, steps, e)
		}
	}
}

// newStep returns a controller's earlier decisions, and the one that it makes now.
func (a *Checker) newStep(node, broker int32) (*halfAliveSteps, halfAliveStep) {
	h := &a.halfAlive
	if h.steps == nil {
		h.steps = map[int32]*halfAliveSteps{}
	}
	if h.steps[node] == nil {
		h.steps[node] = &halfAliveSteps{}
	}
	now := a.Cluster.ByID(node).Loop.Now()
	return h.steps[node], halfAliveStep{broker: broker, at: now, turn: a.World.Cause()}
}

func (a *Checker) hasHad(is func(*fault.Strike) bool) bool {
	return slices.ContainsFunc(a.Chaos.Active, is)
}

func (a *Checker) onDemotion(node, broker int32) {
	steps, step := a.newStep(node, broker)
	check, name := a.Ledger.Compare(judge.A15), a.Cluster.ByID(broker).Name
	fail := func(format string, args ...any) {
		a.fail(check, "controller %d demoted broker %d, though %s", node, broker,
			fmt.Sprintf(format, args...))
	}
	recent := slices.IndexFunc(steps.demotions, func(x halfAliveStep) bool {
		return x.broker != broker && step.at.Sub(x.at) < a.bounds.node.SessionTimeout
	})
	switch {
	case !a.hasHad(func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(schedule.SlowsDisk) && k.Touches(name)
	}):
		fail("no fault has slowed its disks")
	case recent >= 0:
		fail("it has demoted broker %d within a session: a cascade", steps.demotions[recent].broker)
	case steps.mistake != nil && step.at.Sub(steps.mistake.ended) < mistakePause:
		fail("the demotion of broker %d has just proved a mistake", steps.mistake.broker)
	}
	steps.demotions = append(steps.demotions, step)
}

func (a *Checker) onDemotionEnded(node, broker int32) {
	steps, now := a.newStep(node, broker)
	for i := len(steps.demotions) - 1; i >= 0; i-- {
		if x := &steps.demotions[i]; x.broker == broker {
			if x.ended = now.at; x.ended.Sub(x.at) < a.bounds.node.SessionTimeout {
				steps.mistake = new(*x)
			}
			return
		}
	}
}

// checkElectionAfter takes a partition change of a controller that has demoted a broker, or has
// accepted a hand-over.
func (a *Checker) checkElectionAfter(node int32, steps *halfAliveSteps, e *event.Event) {
	_, now := a.newStep(node, e.Peer)
	check := a.Ledger.Compare(judge.A15)
	if n := len(steps.demotions); n > 0 {
		if last := steps.demotions[n-1]; last.turn == now.turn && last.at == now.at && e.Peer < 0 {
			a.fail(check, "controller %d demoted broker %d, and that left %s without a leader",
				node, last.broker, e.Partition)
		}
	}
	isHeld := func(x halfAliveStep) bool {
		return x.broker == e.Peer && now.at.Sub(max(x.at, x.ended)) < mistakePause
	}
	hasEnded := func(x halfAliveStep) bool { return x.ended > 0 && isHeld(x) }
	if !slices.ContainsFunc(steps.handOvers, isHeld) && !slices.ContainsFunc(steps.demotions, hasEnded) {
		return
	}
	// An operator may elect any leader, and the committed metadata may be several changes behind.
	before := a.Cluster.NewestImage().Partition(e.Partition)
	after := a.Cluster.ControllerImage(node).Partition(e.Partition)
	byOperator := a.Schedule.Options.Cluster.Sweep > 0 ||
		a.hasHad(func(k *fault.Strike) bool { return !k.Fault.Kind.KeepsLayout() })
	if byOperator || before == nil || before.PartitionEpoch+1 != after.PartitionEpoch {
		return
	}
	if before.Leader != after.Leader && slices.Contains(after.ISR, before.Leader) {
		a.fail(check, "controller %d returned %s to broker %d, which has just lost its "+
			"partitions as half alive", node, e.Partition, e.Peer)
	}
}
