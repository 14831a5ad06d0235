package availability

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// isQuiet reports whether the cluster had finished reacting to the faults of this stretch.
func (a *Checker) isQuiet(at scheduler.Instant) bool {
	return at.Sub(max(a.steadySince, a.stretch.replicating)) > a.bounds.calm()
}

// isCalm reports whether the cluster was quiet, and had no other reason to change anything.
func (a *Checker) isCalm(id judge.ID, at scheduler.Instant) bool {
	since := at.Add(-a.bounds.calm())
	return a.isQuiet(at) && !a.Ledger.Waives(id, judge.ClusterAltered, a.layout.hasChanged(since)) &&
		!a.Ledger.Waives(id, judge.HeavyLoad, a.overloaded > 0 && a.overloaded >= since)
}

// catchUp observes what has happened since the last look, if that may explain an event.
func (a *Checker) catchUp(now scheduler.Instant) {
	if !a.isQuiet(now) {
		return
	}
	a.stretch.observe(now)
	if active := a.Cluster.Controller(); active != nil {
		a.layout.observe(active.Broker.Controller().Image(), now)
	}
}

// mayBeTimeout reports whether a timeout that a healthy node can miss may have caused a decision.
func (a *Checker) mayBeTimeout(e *event.Event) bool {
	switch e.Kind {
	case event.RaftBecame:
		return a.bounds.mayMissQuorum()
	case event.BrokerFenced:
		return a.bounds.mayMissSession() && a.stretch.isHealthy(e.Peer)
	case event.PartitionChanged:
		return a.bounds.mayMissFetch()
	}
	return false
}

// onDecision takes a node's change of role in the quorum, or a controller's change of a broker or
// a partition. Dead nodes do not count: an isolated controller fences all brokers, to no effect.
func (a *Checker) onDecision(node int32, e *event.Event, now scheduler.Instant) {
	a.catchUp(now)
	if len(a.stretch.conditions) == 0 || !a.stretch.isHealthy(node) {
		return
	}
	if a.Ledger.WaivesAll(judge.TimeoutTight, a.mayBeTimeout(e)) {
		a.stretch.restart(now) // it is like a fault
	}
	if a.isCalm(judge.A8, now) {
		a.checkCause(a.Ledger.Compare(judge.A8), node, e)
	}
	a.steadySince = now
	c := &a.candidacies
	if e.Kind == event.RaftBecame && e.Note == "candidate" && e.Epoch > c.epoch {
		c.epoch, c.count = e.Epoch, c.count+1
	}
}

// checkCause (A8) allows a calm cluster only to return a partition to its preferred leader, and to
// add replicas to an ISR.
func (a *Checker) checkCause(check judge.Comparison, node int32, e *event.Event) {
	switch e.Kind {
	case event.RaftBecame:
		if e.Note == "prospective" || e.Note == "candidate" || e.Note == "resigned" {
			a.fail(check, "voter %d became %s, though controller %d and a majority of the "+
				"voters are healthy", node, e.Note, a.controller.ID)
		}
	case event.BrokerFenced:
		if a.stretch.isHealthy(e.Peer) {
			a.fail(check, "controller %d fenced the healthy broker %d", node, e.Peer)
		}
	case event.PartitionChanged:
		a.checkPartitionCause(check, node, e)
	}
}

// checkPartitionCause compares the controller's change with the committed metadata. Nothing has
// changed for a while, so that is the state before this change.
func (a *Checker) checkPartitionCause(check judge.Comparison, node int32, e *event.Event) {
	c := a.Cluster
	before := c.NewestImage().Partition(e.Partition)
	after := c.ControllerImage(node).Partition(e.Partition)
	if before == nil || before.Leader < 0 || before.TopicID != e.TopicID ||
		a.Schedule.Options.Topic(e.Partition.Topic) == nil { // the schedule's topics only
		return
	}
	isDropped := func(id int32) bool {
		return a.stretch.isHealthy(id) && !slices.Contains(after.ISR, id)
	}
	isPreferred := after.Leader != before.Leader && after.Leader == after.Replicas[0]
	switch {
	case slices.ContainsFunc(before.ISR, isDropped):
		a.fail(check, "the ISR of %s shrank from %v to %v, though its members are healthy",
			e.Partition, before.ISR, after.ISR)
	case after.LeaderEpoch != before.LeaderEpoch && !isPreferred:
		a.fail(check, "controller %d elected broker %d to lead %s, though its leader %d is "+
			"healthy", node, after.Leader, e.Partition, before.Leader)
	}
}
