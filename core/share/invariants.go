package share

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
)

// checkInvariants walks all runs, so callers run it under invariant.Costly.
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
