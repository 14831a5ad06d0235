package replica

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/wire"
)

// A partition of a session is idle while a fetch of it would return nothing new and change nothing
// but the time of the last fetch. It then stays parked at its replica across requests, and no
// request looks at it. The replica calls activateIdle whenever that may end:
//
//   - its log gets a batch, is truncated or replaced, or moves its start;
//   - its role, its ISR, a broker's registration or a follower's position changes.
//
// The high watermark needs no call, because the log of an idle partition is committed to its end.

// restingPlace returns the replica at which a member may become idle, or nil. It does not trust the
// member's result, because the response may have waited for the disk since then.
func (op *delayedFetch) restingPlace(x *member) *Partition {
	e := &x.entry
	if e.Offset != x.highWatermark {
		return nil
	}
	p, err := op.partitionOf(e)
	if err != nil || e.Offset != p.log.NextOffset() || e.Offset != p.log.HighWatermark() ||
		x.logStartOffset != p.log.LogStartOffset() {
		return nil
	}
	if end, err := p.checkDivergence(e); err != nil || end.EndOffset != unknownOffset {
		return nil
	}
	if op.params.isFollower() && (op.isStale() || !p.hasNoted(x)) ||
		op.params.AnyReplica && p.preferredReplica(op.params.Rack, e.Offset) != noReplica {
		return nil
	}
	return p
}

// hasNoted reports whether a follower is in the ISR, and caught up by its session's last request.
func (p *Partition) hasNoted(x *member) bool {
	s, e := x.session, &x.entry
	f := p.lead.follower(s.reader.replicaID)
	return f != nil && contains(p.lead.isr.committed, f.id) && f.lastCaughtUp >= s.lastFetch &&
		f.isAt(e.Offset, e.LogStartOffset, s.reader.replicaEpoch) &&
		f.report == e.Coordination && !p.hasNewsFor(&e.Coordination)
}

func (x *member) becomeIdle(p *Partition) {
	s := x.session
	p.assert(x.idleAt == nil && x.slot < s.active, "an idle partition of a session was fetched")
	x.idleAt, x.idleSlot, x.credited = p, len(p.idle), s.responses
	p.idle = append(p.idle, x)
	s.active--
	s.swap(x.slot, s.active)
}

// activate does nothing to an active or forgotten member.
func (x *member) activate() {
	p, s := x.idleAt, x.session
	if p == nil {
		return
	}
	p.assert(p.idle[x.idleSlot] == x && x.slot >= s.active, "a session has lost an idle partition")
	x.credit()
	last := len(p.idle) - 1
	p.idle[last].idleSlot = x.idleSlot
	p.idle[x.idleSlot] = p.idle[last]
	p.idle[last], p.idle, x.idleAt = nil, p.idle[:last], nil
	s.swap(x.slot, s.active)
	s.active++
	if s.current != nil {
		s.current.join(x, p)
	}
}

// activateIdle has all sessions look at the partition again. It ends no fetch.
func (p *Partition) activateIdle() {
	if len(p.idle) > 1 { // the oldest fetch joins first, or each would walk the list of waits
		slices.SortFunc(p.idle, func(a, b *member) int {
			return cmp.Compare(b.session.lastFetch, a.session.lastFetch)
		})
		for i, x := range p.idle {
			x.idleSlot = i
		}
	}
	for len(p.idle) > 0 {
		p.idle[len(p.idle)-1].activate()
	}
}

// creditIdle precedes each use of the followers' fetch times or of the count of fetches.
func (p *Partition) creditIdle() {
	for _, x := range p.idle {
		x.credit()
	}
}

// credit counts the requests that have skipped an idle member as fetches of it.
//
// Counter-example: a partition is idle for longer than replica.lag.time.max.ms, and then gets a
// record. Its followers would seem to have lagged for all that time, and leave the ISR.
func (x *member) credit() {
	p, s := x.idleAt, x.session
	if s.reader.replicaID < 0 {
		p.traffic.Fetches += s.responses - x.credited
		x.credited = s.responses
		return
	}
	p.assert(p.IsLeader(), "a follower is idle at a replica that does not lead")
	f := p.lead.follower(s.reader.replicaID)
	f.lastFetch, f.lastCaughtUp = max(f.lastFetch, s.lastFetch), max(f.lastCaughtUp, s.lastFetch)
}

// auditIdle fetches each idle partition as a request without a session would, for Env.AuditFetch.
func (op *delayedFetch) auditIdle(s *Session) {
	if s.active == len(s.members) {
		return
	}
	full := &op.m.audit
	entries := full.params.Entries[:0]
	for _, x := range s.members[s.active:] {
		entries = append(entries, x.entry)
	}
	full.m, full.params = op.m, op.params
	full.params.Entries, full.params.session = entries, nil
	full.read(false)
	for i, x := range s.members[s.active:] {
		known := env.FetchResult{HighWatermark: x.highWatermark, LogStartOffset: x.logStartOffset}
		result := resultOf(&full.parts[i])
		result.HasRecords = result.HasRecords || full.hasSized(i)
		op.m.env.AuditFetch(x.entry.Partition, known, result)
	}
	full.drop()
}

func resultOf(r *wire.FetchPartition) env.FetchResult {
	return env.FetchResult{
		ErrorCode: r.ErrorCode, HighWatermark: r.HighWatermark, LogStartOffset: r.LogStartOffset,
		HasRecords: r.RecordsLen > 0, Diverges: r.DivergingEpoch.Epoch >= 0,
		Redirects: r.PreferredReadReplica >= 0,
	}
}
