package availability

import (
	"math/bits"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// A14: a broker that sends heartbeats but cannot serve loses its partitions. The bounds apply to
// a single recent fault: after another one, the controller may have reasons to wait.

// demotion is the bound of A14 for a hanging disk, from the first write that waits. The active
// controller first has to notice that its own log waits too, and to be replaced.
func (b bounds) demotion(isController bool) time.Duration {
	bound := b.node.HangTimeout()*9/8 + b.reaction()
	if isController {
		bound += b.node.HangTimeout()/4 + b.node.ElectionBackoffMax + b.reaction()
	}
	return bound
}

// handOver is the bound of A14 for a leader that is cut off.
func (b bounds) handOver() time.Duration {
	return b.node.ReplicaLagTimeMax + quorumFetchWait + b.reaction()
}

// lastingFault returns the only recent fault, if it has a kind and lasts. Timeouts that a
// healthy node can miss are faults too.
func (a *Checker) lastingFault(kind schedule.Kind) *fault.Strike {
	b := a.bounds
	if !a.isOnlyFault(kind) || a.recentFaults()[0].Ended ||
		b.mayMissSession() || b.mayMissFetch() || b.mayMissQuorum() {
		return nil
	}
	return a.recentFaults()[0]
}

// checkHangingDisk requires a broker to leave the ISR of a partition whose log it cannot write. It
// must also turn clients away, though it may never learn of the new leader.
func (a *Checker) checkHangingDisk() {
	k := a.lastingFault(schedule.FrozenDisk)
	if k == nil || a.bounds.node.HangTimeout() == 0 || !a.bounds.node.FastFailover() {
		return
	}
	n := a.Cluster.ByName(k.Target())
	if n == nil || !n.Ready || !n.IsBroker() || !a.hasQuorumWithout(n) {
		return
	}
	bound := a.bounds.demotion(n.IsController())
	a.Cluster.NewestImage().Partitions(func(p *metadata.Partition) bool {
		r := n.Broker.Replicas().Partition(p.Key())
		if r == nil || r.Log() == nil || r.Log().NextOffset() == r.Log().LogEndOffset() {
			return true
		}
		check := a.Ledger.Compare(judge.A14)
		w := wait{checker: judge.A14, partition: p.Key(), id: n.ID}
		switch {
		case a.waited(w, r.Log().LogEndOffset()) <= bound:
		case len(p.ISR) > 1 && slices.Contains(p.ISR, n.ID):
			a.fail(check, "broker %d is still in the ISR of %s, though its write has hung for "+
				"more than %s", n.ID, p.Key(), bound)
		case p.Leader != n.ID && isServing(n, p):
			a.fail(check, "broker %d still accepts records for %s, though its write has hung for "+
				"more than %s and broker %d leads", n.ID, p.Key(), bound, p.Leader)
		}
		return true
	})
}

// isServing reports whether a broker would take a batch for a partition.
func isServing(n *cluster.Node, p *metadata.Partition) bool {
	return n.Broker.Replicas().RefuseProduce(p.Key(), p.TopicID, 1, kerr.CorruptMessage).Err ==
		kerr.CorruptMessage
}

func (a *Checker) hasQuorumWithout(n *cluster.Node) bool {
	return !n.Broker.Raft().IsVoter() || len(n.Broker.Raft().Voters()) >= 3
}

// checkCutOffLeader takes a bridge that leaves one broker only the active controller. That broker
// must lose each partition whose other replicas can commit without it.
func (a *Checker) checkCutOffLeader() {
	k := a.lastingFault(schedule.Bridge)
	if k == nil || !a.bounds.node.CutOffHandOver() || a.controller == nil ||
		a.controller.Name != k.Target() || a.controller.IsBroker() || a.controllerSince > k.Began {
		return
	}
	brokers, side := schedule.BrokerIDs(&a.Schedule.Options.Cluster), uint64(k.Fault.Size)
	if bits.OnesCount64(side) != 1 || bits.TrailingZeros64(side) >= len(brokers) ||
		a.now.Sub(k.Began) <= a.bounds.handOver() {
		return
	}
	id, img := brokers[bits.TrailingZeros64(side)], a.controller.Broker.Controller().Image()
	for _, t := range a.Schedule.Options.Topics {
		if topic := img.Topic(t.Name); topic != nil {
			a.checkLeaderships(img, topic, id)
		}
	}
}

func (a *Checker) checkLeaderships(img *metadata.Image, t *metadata.Topic, cutOff int32) {
	check := a.Ledger.Compare(judge.A14)
	for _, p := range t.Partitions {
		minISR := a.bounds.minISR(img, p)
		if p.Leader == cutOff && minISR > 1 && len(p.Replicas) > minISR {
			a.fail(check, "broker %d still leads %s with the ISR %v, though no follower has "+
				"reached it for more than %s", cutOff, p.Key(), p.ISR, a.bounds.handOver())
		}
	}
}
