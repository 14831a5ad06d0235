package availability

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// isCalm reports whether the cluster has finished reacting to the faults of this stretch.
func (a *Checker) isCalm(now scheduler.Instant) bool {
	since := max(a.steadySince, a.stretch.replicating)
	return a.isLight && !a.stretch.isAltered && now.Sub(since) > a.bounds.calm()
}

// onDecision takes a node's change of role in the quorum, or a controller's change of a broker or
// a partition. Dead nodes do not count: an isolated controller fences all brokers, to no effect.
func (a *Checker) onDecision(node int32, e *event.Event, now scheduler.Instant) {
	if a.isCalm(now) {
		a.stretch.observe(now) // a fault may have begun since the last look
	}
	if len(a.stretch.conditions) == 0 || !a.stretch.isHealthy(node) {
		return
	}
	if a.isCalm(now) {
		a.checkCause(node, e)
	}
	a.steadySince = now
	c := &a.candidacies
	if e.Kind == event.RaftBecame && e.Note == "candidate" && e.Epoch > c.epoch {
		if c.epoch, c.count = e.Epoch, c.count+1; now <= a.stretch.start {
			c.count = 0
		}
	}
}

// checkCause (A8) allows a calm cluster only to return a partition to its preferred leader, and to
// add replicas to an ISR.
func (a *Checker) checkCause(node int32, e *event.Event) {
	switch e.Kind {
	case event.RaftBecame:
		if e.Note == "prospective" || e.Note == "candidate" || e.Note == "resigned" {
			a.fail(a.Ledger.Compare(judge.A8), "voter %d became %s, though controller %d and a majority of the "+
				"voters are healthy", node, e.Note, a.controller.ID)
		}
	case event.BrokerFenced:
		if a.stretch.isHealthy(e.Peer) {
			a.fail(a.Ledger.Compare(judge.A8), "controller %d fenced the healthy broker %d", node, e.Peer)
		}
	case event.PartitionChanged:
		a.checkPartitionCause(node, e)
	}
}

// checkPartitionCause compares the controller's change with the committed metadata. Nothing has
// changed for a while, so that is the state before this change.
func (a *Checker) checkPartitionCause(node int32, e *event.Event) {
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
		a.fail(a.Ledger.Compare(judge.A8), "the ISR of %s shrank from %v to %v, though its members are healthy",
			e.Partition, before.ISR, after.ISR)
	case after.LeaderEpoch != before.LeaderEpoch && !isPreferred:
		a.fail(a.Ledger.Compare(judge.A8), "controller %d elected broker %d to lead %s, though its leader %d is "+
			"healthy", node, after.Leader, e.Partition, before.Leader)
	}
}
