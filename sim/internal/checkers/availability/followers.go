package availability

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// replicaOf names one replica of a partition.
type replicaOf struct {
	partition event.Partition
	broker    int32
}

// pace is how a replica follows its leader from look to look.
type pace struct {
	seen        scheduler.Instant
	leaderEpoch int32
	// At the last look: where the replica's log ended, and up to where the leader had accepted
	// records.
	end, accepted int64
	// keptUp is since when the replica had, at each look, all that the leader had accepted at the
	// look before.
	keptUp scheduler.Instant
	writes writes
}

// observePaces looks at the healthy replicas of a partition, also outside an ISR that flaps. A
// member of the ISR that appends and still falls behind has more load than its disk or its fetches
// can take. One that stands still has not.
func (a *Checker) observePaces(p *metadata.Partition, leader *replica.Partition) {
	accepted := leader.Log().NextOffset()
	for _, id := range p.Replicas {
		if !a.stretch.isHealthy(id) {
			continue
		}
		r := a.Cluster.ByID(id).Broker.Replicas().Partition(p.Key())
		if r == nil || r.Log() == nil {
			continue
		}
		key, end := replicaOf{p.Key(), id}, r.Log().LogEndOffset()
		x, isInSync := a.paces[key], slices.Contains(p.ISR, id)
		writes := a.observeWrites(p, id, r.Log(), x)
		switch {
		case x.seen != a.last || x.leaderEpoch != p.LeaderEpoch:
			x.keptUp = a.now.Add(a.bounds.replication()) // it may have to find the leader first
		case end < x.accepted:
			x.keptUp = max(x.keptUp, a.now)
			if isInSync && end > x.end {
				a.overloaded = a.now
			}
		case isInSync && id != p.Leader && accepted > x.accepted && a.hasKeptUp(x, a.now):
			a.Ledger.Compare(judge.A8) // the leader has not dropped it since the last look
		}
		a.paces[key] = pace{a.now, p.LeaderEpoch, end, accepted, x.keptUp, writes}
	}
}

// hasKeptUp reports whether a replica has kept up for longer than replica.lag.time.max.ms.
func (a *Checker) hasKeptUp(x pace, now scheduler.Instant) bool {
	since := max(x.keptUp, a.stretch.replicating.Add(a.bounds.replication()))
	return now.Sub(since) > a.bounds.node.ReplicaLagTimeMax
}

// onISRProposed (A8) forbids a leader to drop a follower that keeps up with the leader's earlier
// log end offsets (KIP-16). Under a heavy load, a follower never fetches at the current one. The
// rule needs no calm cluster, because an ISR that flaps never lets the cluster become calm.
func (a *Checker) onISRProposed(node int32, e *event.Event, now scheduler.Instant) {
	p := a.Cluster.Registration(e.Partition)
	if p == nil || p.Leader != node || int64(p.PartitionEpoch) != e.Offset {
		return // the proposal is based on another ISR
	}
	proposed := strings.Split(e.Note, ",")
	for _, id := range p.ISR {
		x := a.paces[replicaOf{e.Partition, id}]
		if x.seen != a.now || x.leaderEpoch != p.LeaderEpoch || !a.hasKeptUp(x, now) ||
			slices.Contains(proposed, strconv.Itoa(int(id))) {
			continue
		}
		if a.stretch.observe(now); !a.hasKeptUp(x, now) { // a fault has begun since the last look
			return
		}
		backlog := a.backlogs[fetcherOf{id, node}]
		isBusy := backlog > 0 &&
			now.Sub(backlog) <= min(afterBacklog, a.bounds.node.ReplicaLagTimeMax)
		if !a.Ledger.Waives(judge.A8, judge.TimeoutTight, a.bounds.mayMissFetch()) &&
			!a.Ledger.Waives(judge.A8, judge.HeavyLoad, isBusy) {
			a.fail(a.Ledger.Compare(judge.A8), "leader %d drops broker %d from the ISR of %s, "+
				"though that follower has kept up with the leader's log for %s",
				node, id, e.Partition, a.bounds.node.ReplicaLagTimeMax)
		}
	}
}
