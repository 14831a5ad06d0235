package share

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/storage"
)

// checkInvariants walks all runs, so it is costly.
func (r *runs) checkInvariants() {
	invariant.Check(r.start <= r.end, "share partition starts at %d and ends at %d", r.start, r.end)
	next := r.start
	for i := range r.all {
		x := &r.all[i]
		invariant.Check(next <= x.first && x.first <= x.last,
			"run %+v overlaps offset %d", *x, next-1)
		invariant.Check(x.first < r.end, "run %+v is after the end, %d", *x, r.end)
		invariant.Check(x.first > r.start || !x.isDone(),
			"the start has not moved over run %+v", *x)
		invariant.Check(x.state != sharestate.Acquired || !x.storing,
			"acquired run %+v is stored", *x)
		next = x.last + 1
	}
}

// checkInvariants also checks that a write will end the storing of each run: no member could ever
// acquire a run that stayed so.
func (p *Partition) checkInvariants() {
	if p.gone {
		return
	}
	p.runs.checkInvariants()
	writes := slices.Concat(p.writer.sent, p.writer.changes)
	for i := range p.runs.all {
		x := &p.runs.all[i]
		covers := func(b sharestate.Batch) bool { return b.First <= x.first && x.last <= b.Last }
		invariant.Check(!x.storing || slices.ContainsFunc(writes, covers),
			"no write has run %+v", *x)
	}
}

// checkVisible runs before a member may acquire the records of a log below upTo.
func (p *Partition) checkVisible(log *storage.Log, upTo int64, l *limits) {
	p.assert(upTo <= log.HighWatermark(), "a member acquires uncommitted records")
	p.assert(!l.committed || upTo <= log.LastStableOffset(), "a member acquires an open transaction")
}

// checkAcquired compares what a member gets with the runs before that.
func (p *Partition) checkAcquired(before []run, got []sharestate.Batch) {
	for _, b := range got {
		p.assert(b.First >= p.runs.start, "a member acquires records below the start offset")
		for _, x := range before {
			isFree := x.state == sharestate.Available && !x.storing
			p.assert(x.last < b.First || b.Last < x.first || isFree && b.Count == x.count+1,
				"a member acquires records that are not available, or a delivery is not counted")
		}
	}
}

// checkHolder runs before a member's acknowledgement changes records.
func (p *Partition) checkHolder(member string, a Ack) {
	all := p.runs.all
	for i := p.runs.at(a.First); i < len(all) && all[i].first <= a.Last; i++ {
		p.assert(all[i].state == sharestate.Acquired && all[i].member == member,
			"a member acknowledges records that it does not hold")
	}
}

// checkStart runs before the coordinator stores a start offset. No record below it is delivered
// again.
func (p *Partition) checkStart(start int64) {
	done := p.runs.start
	for i := 0; i < len(p.runs.all) && done < start; i++ {
		x := &p.runs.all[i]
		if x.first != done || x.state != sharestate.Acknowledged && x.state != sharestate.Archived {
			break
		}
		done = x.last + 1
	}
	p.assert(start <= done, "the start offset passes records that need a delivery")
}

// assert stops the broker unless ok. The text is a constant, so a call allocates nothing.
func (p *Partition) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "share partition %s of group %q: %s", p.id, p.key.Group, broken)
	}
}
