package replica

import (
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A follower and its leader exchange a wire.Coordination for each partition. It serves three rules
// that Apache Kafka lacks:
//
//   - a tombstone or marker stays until every replica has compacted past it (removal.go);
//   - a coordinator returns an offset or assignment only if it knows that it leads (confirm.go);
//   - a follower that starts at the leader's log start offset gets the producers' state there.
//
// A follower sends the tag when it changes, and the leader's session keeps it. The leader sends its
// own until the follower repeats the values. So most fetches have none. A rule leaves out a peer
// that does not send the tag.

// resetCoordination begins a leader epoch.
func (f *following) resetCoordination() {
	f.heardRemovable, f.heardRound, f.checkedEnd = unknownOffset, 0, unknownOffset
	f.wantsProducers, f.restartsAfter = f.wantsProducers || f.p.log.LacksProducers(), 0
}

// report is the tag of the follower's next fetch; zero without coordination.
func (f *following) report() wire.Coordination {
	if !f.p.m.cfg.Coordination {
		return wire.Coordination{}
	}
	return wire.Coordination{
		Removable: f.heardRemovable, Round: f.heardRound, Cleaned: f.p.log.CleanedUpTo(),
		WantsProducers: f.wantsProducers, IsSet: true,
	}
}

// onCoordination takes a response without an error or a divergence. It returns false if the
// follower must ignore the rest of that response.
func (f *following) onCoordination(a *kmsg.FetchResponseTopicPartition) bool {
	if !f.sent.report.IsSet {
		return true
	}
	c, snapshot := wire.FindCoordination(&a.UnknownTags)
	if c.WantsProducers {
		return false
	}
	if f.sent.report.WantsProducers && f.wantsProducers {
		if f.sent.offset == f.checkedEnd { // its own records may differ from the committed ones
			_ = f.restart(restart{why: producersArrived, at: logOffset(f.checkedEnd)})
		}
		f.p.log.AdoptProducers(snapshot)
		f.wantsProducers = false
		f.changed()
	}
	if !c.IsSet {
		f.p.followsKafka = f.heardRemovable == unknownOffset
		return true
	}
	f.changed()
	if !f.takeRemovable(c.Removable, a.LogStartOffset) {
		return false
	}
	f.heardRemovable, f.heardRound, f.p.followsKafka = c.Removable, c.Round, false
	return true
}

// onReport takes the tag of a fetch that the leader has noted.
func (p *Partition) onReport(f *follower, c wire.Coordination) {
	if f.hasReported && f.report == c {
		return
	}
	f.report, f.hasReported = c, true
	if p.lead.producers.offset == f.logEndOffset { // the follower has them now
		p.lead.producers.offset, p.lead.producers.snapshot = 0, nil
	}
	p.raiseRemovable()
	p.tellConfirmed()
}

// hasNewsFor reports whether a follower that has sent a tag lacks the leader's values.
func (p *Partition) hasNewsFor(c *wire.Coordination) bool {
	return c.IsSet && p.m.cfg.Coordination &&
		(c.Removable != p.log.Removable() || c.WantsProducers || p.awaitsRound(c))
}

// awaitsRound is hasNewsFor for the news that must not wait.
func (p *Partition) awaitsRound(c *wire.Coordination) bool {
	return c.IsSet && c.Round != p.lead.round && !c.WantsProducers
}

// coordinate gives the result of a follower's entry the leader's tag, if that is news. If the
// follower wants the producers, the tag has them, or says that it must keep waiting.
func (op *delayedFetch) coordinate(i int, p *Partition) {
	e, part := &op.params.Entries[i], &op.parts[i]
	if !op.params.isFollower() || !p.hasNewsFor(&e.Coordination) {
		return
	}
	part.Coordination = wire.Coordination{
		Removable: p.log.Removable(), Round: p.lead.round, IsSet: true,
	}
	switch x := &p.lead.producers; {
	case !e.Coordination.WantsProducers:
		op.urgent = op.urgent || p.awaitsRound(&e.Coordination)
	case x.offset == e.Offset:
		part.Producers, op.urgent = x.snapshot, true
	default:
		part.Coordination.WantsProducers = true
		p.deriveProducers(e.Offset)
	}
}

// producersAt is the producer snapshot that a follower has requested last.
type producersAt struct {
	offset     int64
	snapshot   []byte
	isDeriving bool
}

// deriveProducers may read most of a segment, so the fetch's other partitions do not wait for it.
func (p *Partition) deriveProducers(offset int64) {
	x, epoch := &p.lead.producers, p.leaderEpoch
	if x.isDeriving {
		return
	}
	x.isDeriving = true
	p.log.ProducerSnapshotAt(offset, func(snapshot []byte, err error) {
		if !p.IsLeader() || p.leaderEpoch != epoch {
			return
		}
		if x.isDeriving = false; err == nil { // else the next fetch tries again
			x.offset, x.snapshot = offset, snapshot
		}
		p.followerFetches.wakeAll()
	})
}
