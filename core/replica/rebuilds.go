package replica

import "github.com/lockstep/lockstep/core/invariant"

// rebuilds bounds the batches that leaders have recompressed or renumbered, and not yet written.
// One request of a few kB for each partition can become a MB for each.
//
// They begin in the order of their arrival, so none holds memory while it waits for an earlier one.
type rebuilds struct {
	reserved int64 // bytes
	waiting  []*preparation
}

// admitRebuilds begins the rebuilds that fit. One that exceeds the whole limit runs alone.
func (m *Manager) admitRebuilds() {
	r, limit := &m.rebuilds, m.env.Memory.Rebuilt
	for len(r.waiting) > 0 {
		x := r.waiting[0]
		if limit > 0 && r.reserved > 0 && r.reserved+x.size > limit {
			return
		}
		r.waiting[0] = nil
		r.waiting, r.reserved, x.w.reserved = r.waiting[1:], r.reserved+x.size, x.size
		x.apply()
	}
}

// unreserve runs when the batch is written, or never will be.
func (w *produceWait) unreserve() {
	if w.reserved == 0 {
		return
	}
	m := w.p.m
	m.rebuilds.reserved -= w.reserved
	invariant.Check(m.rebuilds.reserved >= 0, "rebuilds have returned more than they reserved")
	w.reserved = 0
	m.admitRebuilds()
}
