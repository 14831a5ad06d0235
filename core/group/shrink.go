package group

import "maps"

// A map keeps the memory of its largest size, which no weight counts. So a group that has lost most
// of its members or offsets copies the rest into new maps.

// removals counts the entries that some maps have lost since they were made.
type removals int

// note counts one, and reports whether the maps are due for a copy of the entries that are left.
// The copies cost a constant for each removal.
func (r *removals) note(left int) bool {
	const smallestMap = 8
	if *r++; int(*r) <= max(left, smallestMap) {
		return false
	}
	*r = 0
	return true
}

func shrunk[M ~map[K]V, K comparable, V any](m M) M {
	small := make(M, len(m))
	maps.Copy(small, m)
	return small
}

func (g *Group) noteRemovedOffset() {
	if g.offsetRemovals.note(len(g.offsets)) {
		g.offsets = shrunk(g.offsets)
	}
}

func (g *Group) noteRemovedPending() {
	if g.pendingRemovals.note(len(g.pending)) {
		g.pending = shrunk(g.pending)
	}
}

func (c *consumerGroup) noteRemovedOwner() {
	if c.ownerRemovals.note(len(c.owners)) {
		c.owners = shrunk(c.owners)
	}
}

func (c *classic) noteRemoval() {
	if c.removals.note(len(c.members) + len(c.pending)) {
		c.members = append([]*member(nil), c.members...)
		c.byID, c.byIns, c.pending = shrunk(c.byID), shrunk(c.byIns), shrunk(c.pending)
	}
}

func (c *modernGroup[A, X]) noteRemoval() {
	if c.removals.note(len(c.members)) {
		c.members, c.static = shrunk(c.members), shrunk(c.static)
		c.target, c.timers = shrunk(c.target), shrunk(c.timers)
	}
}
