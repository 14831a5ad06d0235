package availability

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The checks of broker.silence.timeout.ms.

// silentFence is the bound of A16. The last sign of life may be as late as the fault itself.
func (b bounds) silentFence() time.Duration {
	return b.node.SilentFence() + quorumFetchWait + b.step()
}

// commit is the bound of A17: a fetch times out, and a reconnection may meet a backoff.
func (b bounds) commit() time.Duration {
	return b.node.ReplicaFetchWaitMax + b.node.Silence()/2 + reconnectBackoff + 3*b.step()
}

// checkSilentFence (A12) requires that the controller could have heard the broker.
func (a *Checker) checkSilentFence(
	check judge.Comparison, node int32, f earlyFence, of *earlyFences,
) {
	controller, timeout := a.Cluster.ByID(node), a.bounds.node.SilentFence()
	isOwnStall := func(k *fault.Strike) bool {
		return k.Fault.Kind == schedule.Pause && k.Target() == controller.Name && len(k.Claims) > 0 &&
			k.Ended && k.Began > a.controllerSince && k.EndedAt.Sub(k.Began) > timeout/2 &&
			f.at.Sub(k.EndedAt) < timeout/2
	}
	switch other := a.otherSilentBroker(controller, f); {
	case timeout == 0:
		f.fail(check, node, "broker.silence.timeout.ms is off")
	case of.spokeAt > 0 && f.at.Sub(of.spokeAt) < mistakePause:
		f.fail(check, node, "a broker that it fenced for its silence proved alive at %s",
			judge.Seconds(of.spokeAt))
	case other >= 0:
		f.fail(check, node, "it does not hear broker %d either", other)
	case slices.ContainsFunc(a.Chaos.Active, isOwnStall):
		f.fail(check, node, "the controller itself has just been paused")
	default:
		a.checkSilenceHasCause(node, f)
	}
}

// otherSilentBroker returns an active broker of another rack from which nothing has reached a
// controller for the silence timeout, or -1.
func (a *Checker) otherSilentBroker(controller *cluster.Node, f earlyFence) int32 {
	other, img := int32(-1), a.Cluster.ControllerImage(controller.ID)
	img.Brokers(func(b *metadata.Broker) bool {
		n := a.Cluster.ByID(b.ID)
		if b.Active() && !inspect.ShareRack(img, b.ID, f.broker) && n != nil && n != controller &&
			f.at.Sub(a.Cluster.Net.LastHeard(n.Name, controller.Name)) > a.bounds.node.SilentFence() {
			other = b.ID
		}
		return other < 0
	})
	return other
}

// checkSilenceHasCause (A8) forbids to call a broker silent whose process and network have worked
// for the whole timeout, even if its disk hangs. The rule needs no calm cluster.
func (a *Checker) checkSilenceHasCause(node int32, f earlyFence) {
	a.stretch.observe(f.at)
	c, since := a.stretch.of(f.broker), max(a.stretch.start, a.controllerSince)
	check := a.Ledger.Compare(judge.A8)
	if c == hanging { // it cannot follow a new leader before it has written quorum-state
		if leader, _ := a.Cluster.ByID(f.broker).Broker.Raft().LeaderAndEpoch(); leader == node {
			c = healthy
		}
	}
	if c == healthy && a.stretch.isHealthy(node) && a.controller != nil &&
		a.controller.ID == node && f.at.Sub(since) > a.bounds.node.SilentFence() {
		f.fail(check, node, "that broker's process and network have no fault")
	}
}

// checkSilentFailover (A16) requires the controller to act on the only recent fault, if that
// silences a broker which the controller has heard, or which it has replaced as the controller.
func (a *Checker) checkSilentFailover(img *metadata.Image) {
	if a.bounds.node.SilentFence() == 0 || !slices.ContainsFunc(silencing, a.isOnlyFault) {
		return
	}
	k := a.recentFaults()[0]
	n := a.Cluster.ByName(k.Target())
	if n == nil || a.stretch.of(n.ID) != dead ||
		n != a.predecessor && k.Began.Sub(a.controllerSince) < time.Second {
		return
	}
	check := a.Ledger.Compare(judge.A16)
	img.Partitions(func(p *metadata.Partition) bool {
		isLate := len(p.ISR) > 1 && slices.Contains(p.ISR, n.ID)
		if isLate && a.waited(wait{checker: judge.A16, id: n.ID}, 0) > a.bounds.silentFence() {
			a.fail(check, "broker %d is still in the ISR of %s, though it has been silent "+
				"for more than %s", n.ID, p.Key(), a.bounds.silentFence())
		}
		return !isLate
	})
}

// silencing are the faults that make a node stop responding without closing its connections.
var silencing = []schedule.Kind{
	schedule.Pause, schedule.PowerLoss, schedule.Isolate, schedule.IsolateNodes,
}

// commitWait is since when a leader has had the same uncommitted records.
type commitWait struct {
	epoch         int32
	highWatermark int64
	since, seen   scheduler.Instant
}

// checkCommits (A17) requires partitions to commit while new connections work, whatever the only
// recent fault has done to the old ones. The other bounds wait for such connections to time out.
func (a *Checker) checkCommits() {
	returned := a.partlyReturned()
	if a.bounds.node.Silence() == 0 || returned < 0 && !a.hasOnlyOldConnectionsFailed() {
		return
	}
	img := a.Cluster.NewestImage()
	if img == nil { // the only node has not loaded its metadata again
		return
	}
	img.Partitions(func(p *metadata.Partition) bool {
		if slices.Contains(p.ISR, returned) || !a.canCommit(p) || !a.followersKnowEpoch(p) {
			return true
		}
		check, log := a.Ledger.Compare(judge.A17), a.knownLeader(p).Log()
		w := a.commitWaits[p.Key()]
		if w.seen != a.last || w.epoch != p.LeaderEpoch || w.highWatermark != log.HighWatermark() {
			w = commitWait{epoch: p.LeaderEpoch, highWatermark: log.HighWatermark(), since: a.now}
		}
		if log.LogEndOffset() > w.highWatermark {
			w.seen = a.now
		}
		if a.commitWaits[p.Key()] = w; a.now.Sub(w.since) > a.bounds.commit() {
			a.fail(check, "leader %d has not committed offset %d of %s within %s, though its ISR "+
				"%v is healthy and can connect", p.Leader, w.highWatermark, p.Key(),
				a.bounds.commit(), p.ISR)
		}
		return true
	})
}

// hasOnlyOldConnectionsFailed reports whether the only recent fault lets nodes connect again at
// once. After a short network partition, a connection attempt may still wait to be repeated.
func (a *Checker) hasOnlyOldConnectionsFailed() bool {
	if a.isOnlyFault(schedule.HalfOpen) {
		return true
	}
	isSilence := slices.ContainsFunc(silencing, a.isOnlyFault)
	if !isSilence && !a.isOnlyFault(schedule.RejectingFirewall) {
		return false
	}
	k := a.recentFaults()[0]
	return k.Ended && (!isSilence || k.EndedAt.Sub(k.Began) > 2*a.bounds.silentFence())
}

// partlyReturned returns a broker whose long isolation has ended except for one link, or -1. It
// must not hold up a partition whose ISR it has left.
func (a *Checker) partlyReturned() int32 {
	all := a.recentFaults()
	if len(all) != 2 || a.stretch.delays.hasFired {
		return -1
	}
	k, link := all[0], all[1]
	n := a.Cluster.ByName(k.Target())
	if n == nil || n.IsController() || k.Fault.Kind != schedule.IsolateNodes || !k.Ended ||
		k.EndedAt.Sub(k.Began) <= 2*a.bounds.silentFence() ||
		link.Fault.Kind != schedule.PartitionTwo || link.Target() != n.Name || link.Began >= k.EndedAt {
		return -1
	}
	return n.ID
}

func (a *Checker) followersKnowEpoch(p *metadata.Partition) bool {
	return !slices.ContainsFunc(p.ISR, func(id int32) bool {
		r := a.Cluster.ByID(id).Broker.Replicas().Partition(p.Key())
		return r == nil || r.LeaderEpoch() != p.LeaderEpoch
	})
}
