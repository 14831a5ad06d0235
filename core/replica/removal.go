package replica

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/storage"
)

// A tombstone or marker stays until every assigned replica has compacted past it. Followers report
// how far they have compacted, and the leader publishes the minimum.
//
// Counter-example without it: C is down for longer than delete.retention.ms. A and B remove a value
// and then its tombstone. C returns and leads, and consumers get the deleted value.
//
// That a replica has fetched the tombstone is not enough: a new replica could copy the value from
// it, and the rest from a leader without the tombstone. Once no replica has the value, none can get
// it. So the offset need not fall when a replica is added.

// removalGuard implements storage.RemovalGuard.
type removalGuard struct{ p *Partition }

func (g removalGuard) HasKafkaRule() bool { return g.p.followsKafka }

func (g removalGuard) OnCleaned() {
	if g.p.IsLeader() {
		g.p.raiseRemovable()
	} else {
		g.p.follow.changed()
	}
}

// raiseRemovable follows a change of a replica's report, or of the assignment.
func (p *Partition) raiseRemovable() {
	if !p.m.cfg.Coordination || p.lead.holdsRemovals {
		return
	}
	offset := p.log.CleanedUpTo()
	for i := range p.lead.followers {
		offset = min(offset, p.lead.followers[i].cleanedUpTo())
	}
	if offset > p.log.Removable() {
		p.log.SetRemovable(offset)
		p.activateIdle()
	}
}

// cleanedUpTo is 0 until the follower has fetched. It has no limit if the follower does not report.
func (f *follower) cleanedUpTo() int64 {
	if f.hasReported && !f.report.IsSet {
		return math.MaxInt64
	}
	return f.report.Cleaned
}

// HoldRemovals says whether a coordinator is loading this leader's log. The coordinator may have
// read a value, so its tombstone must stay.
func (p *Partition) HoldRemovals(isLoading bool) {
	if p.lead.holdsRemovals = isLoading; !isLoading {
		p.raiseRemovable()
	}
}

// RemovalsWait reports whether this leader has compacted further than a replica outside the ISR.
func (p *Partition) RemovalsWait() bool {
	return p.IsLeader() && p.m.cfg.Coordination && p.log.CleanedUpTo() > p.log.Removable() &&
		slices.ContainsFunc(p.lead.followers, func(f follower) bool {
			return !f.inMaximalISR && f.cleanedUpTo() < p.log.CleanedUpTo()
		})
}

// takeRemovable takes the leader's offset, and reports whether the follower continues with its log.
// A log that ends below that offset may need tombstones or markers that this leader has removed.
// The follower then fetches the whole log again. If it drops a log with only remote records, it
// waits for a remote segment that reaches the offset: it could drop an earlier one again.
func (f *following) takeRemovable(offset, leaderLogStart int64) bool {
	p, end := f.p, f.p.log.LogEndOffset()
	if offset > end && end > p.log.LogStartOffset() && p.isOutOfSync() && f.mayNeedRemoved(offset) {
		if !f.isWritten() {
			return false // the follower rewinds, and gets the offset again
		}
		wasAllRemote := p.isAllRemote()
		err := f.restart(restart{why: removalsMissed, at: logOffset(leaderLogStart), unsaved: 0})
		if err == nil && wasAllRemote {
			f.restartsAfter, f.heardRemovable = offset, offset // see AwaitedCopyEnd
			p.log.SetRemovable(max(p.log.Removable(), offset))
		}
		return false
	}
	p.log.SetRemovable(max(p.log.Removable(), offset))
	return true
}

// mayNeedRemoved has two cases. If the offset is news, the leaders have not waited for this log:
// its replica was reassigned away and back while it was down, or its disk is an old copy. And a new
// replica may have the empty batch of a transaction from one leader, while the next one has removed
// that batch and its marker.
//
// A log with only remote records shares them with the leader, so it can only lack a marker.
func (f *following) mayNeedRemoved(offset int64) bool {
	log := f.p.log
	isNews := offset > log.Removable()
	if isNews && !f.p.isAllRemote() {
		return true
	}
	isOpen := func(s storage.ProducerState) bool { return s.TxnFirstOffset >= 0 }
	return (isNews || f.heardRemovable == unknownOffset) &&
		(log.IsRebuilding() || slices.ContainsFunc(log.Producers(), isOpen))
}

func (p *Partition) isAllRemote() bool {
	return p.log.Config().Tiered && p.log.LocalStartOffset() == p.log.LogEndOffset()
}
