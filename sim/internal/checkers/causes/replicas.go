package causes

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// log is what a process has done with one of its replicas.
type log struct {
	followers  map[int32]*follower // of a leader: the members of its ISR
	assigned   assignment          // by the process's metadata
	diverged   bool                // the next truncation follows the leader's response
	isReopened bool                // it has recovered the log, and not changed it
	// The active segment begins at base, and the one before it at oldBase; -1: not known.
	base, oldBase int64
}

// follower is what a leader's responses prove about a follower.
type follower struct {
	caughtUp scheduler.Instant // at the earliest
	// Its last fetch arrived and was answered at these times, and the leader's log then ended here.
	arrived, answered scheduler.Instant
	end               int64
	// With several fetches in flight: the next log end that it must acknowledge, and when the log
	// had that end and the last acknowledged one.
	awaitedEnd           int64
	awaitedAt, reachedAt scheduler.Instant
}

func (p *process) logOf(r *logmodel.Replica) *log {
	l := p.logs[r]
	if l == nil {
		l = &log{followers: map[int32]*follower{}, oldBase: -1}
		p.logs[r] = l
	}
	return l
}

func (p *process) onLogEvent(n *logmodel.Node, e *event.Event) {
	replica := func() *logmodel.Replica { return p.Model.Replica(n, p.Model.PartitionOf(n, e)) }
	switch e.Kind {
	case event.Appended:
		p.checkRoll(replica(), e)
	case event.SegmentRolled:
		l := p.logOf(replica())
		l.base, l.oldBase = e.Offset, l.base
	case event.Recovered, event.Truncated:
		r := replica()
		l := p.logOf(r)
		if l.diverged {
			p.checkTruncation(r, e.Offset)
		}
		l.base, l.oldBase, l.diverged = -min(e.Offset, 1), -1, false
		l.isReopened = e.Kind == event.Recovered
	case event.Diverged:
		p.logOf(replica()).diverged = true
	case event.BecameLeader, event.BecameFollower, event.IsrCommitted:
		r := replica()
		clear(p.logOf(r).followers)
		p.noteAssignment(r)
	case event.IsrProposed:
		p.checkShrink(replica(), logmodel.ParseIDs(nil, e.Note))
	case event.ReplicaRemoved:
		x := p.Broker.Image().Partition(e.Partition)
		p.expect(judge.I21, x == nil || x.TopicID != e.TopicID || !x.HasReplica(p.ID),
			"removed its replica of %s, which its metadata assigns to it", e.Partition)
	case event.LocalStartMoved:
		p.checkLocalRetention(replica(), e.Offset)
	}
}

// onFollowerFetch takes a successful fetch. A follower has caught up if it fetches at the leader's
// log end offset, or at that of its previous fetch (KIP-16). sentAll says that the response to a
// pipelined fetch reaches the log end.
func (p *process) onFollowerFetch(
	r *logmodel.Replica, id int32, offset int64, arrived scheduler.Instant, isPipelined, sentAll bool,
) {
	if !r.ISRKnown || arrived <= r.ISRSince || !slices.Contains(r.ISR, id) {
		return
	}
	all := p.logOf(r).followers
	if all[id] == nil {
		all[id] = &follower{}
	}
	f := all[id]
	switch {
	case offset >= r.Written:
		f.caughtUp = max(f.caughtUp, arrived)
	case isPipelined:
		f.onPipelined(offset, r.Written, arrived, sentAll)
	case offset >= f.end && arrived > f.answered:
		f.caughtUp = max(f.caughtUp, f.arrived)
	}
	f.arrived, f.answered, f.end = arrived, p.now(), r.Written
}

// onPipelined credits a log end only when the next one is acknowledged, too. The leader remembers
// one end at a time, and need not choose the same ones.
func (f *follower) onPipelined(offset, end int64, arrived scheduler.Instant, sentAll bool) {
	if f.awaitedAt > 0 && offset >= f.awaitedEnd {
		f.caughtUp, f.reachedAt, f.awaitedAt = max(f.caughtUp, f.reachedAt), f.awaitedAt, 0
	}
	if f.awaitedAt == 0 && sentAll {
		f.awaitedEnd, f.awaitedAt = end, arrived
	}
}

// checkShrink (A8) lets a leader drop a follower only after replica.lag.time.max.ms.
func (p *process) checkShrink(r *logmodel.Replica, proposed []int32) {
	for _, id := range r.ISR {
		f := p.logOf(r).followers[id]
		if f != nil && f.caughtUp > 0 && !slices.Contains(proposed, id) {
			lag := p.now().Sub(f.caughtUp)
			p.expect(judge.A8, lag > p.Config().ReplicaLagTimeMax,
				"drops broker %d from the ISR of %s, which had caught up %s ago",
				id, r.Partition.ID, lag)
		}
	}
}

// checkTruncation (I2) lets a follower that has diverged remove only what its leader has not
// written. A truncation below the local start offset empties a tiered log.
func (p *process) checkTruncation(r *logmodel.Replica, to int64) {
	first := r.SlotAt(to)
	for _, leader := range r.Partition.Replicas {
		if leader.Role == logmodel.Leading && leader.Epoch == r.Epoch && first < len(r.Slots) &&
			to > leader.LogStart && to < leader.Written && to >= r.Local() &&
			r.Partition.Cleaned.To == 0 && !r.IsSpared(p.Ledger, judge.I2) {
			p.expect(judge.I2, !leader.Holds(r.Slots[first].Batch),
				"truncated record %s, which its leader %d has too",
				logmodel.RecordName(r.Partition.ID, to), leader.Node.ID)
		}
	}
}
