package group

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/streams"
)

// The functions of this file check what the coordinator derives or decides. They do not check what
// a log may contain: after a loss of records, two members may well have one partition.

// isCostly reports whether the assertions run that walk whole groups: checkInvariants and
// checkPending.
func (m *machine) isCostly() bool { return m.coordinator.buggify.Costly() }

// checkCommitter runs before the offsets of a commit are appended. A zombie must not overwrite
// those of its successor.
func (b *commit) checkCommitter() {
	if len(b.records) == 0 || b.by.generation < 0 {
		return
	}
	isCurrent := b.of != nil
	if isCurrent {
		switch c := b.of.members.(type) {
		case *classic:
			isCurrent = b.by.generation == c.generation
		case *consumerGroup:
			isCurrent = c.hasReached(b.by)
		case *streamsGroup:
			isCurrent = c.hasReached(b.by)
		}
	}
	if !isCurrent {
		invariant.Check(false, "group %q: %q commits offsets in generation %d, which is not its own",
			b.group, b.by.memberID, b.by.generation)
	}
}

func (c *modernGroup[A, X]) hasReached(by committer) bool {
	mb := c.members[by.memberID]
	return mb != nil && by.generation <= mb.epoch
}

// checkAssigned runs before a member of a classic group gets its assignment.
func (c *classic) checkAssigned(mb *member) {
	invariant.Check(c.state == stable && c.byID[mb.id] == mb,
		"group %q: %q gets an assignment while the group is %s", c.group.id, mb.id, c.state)
}

// checkDeleted runs before the tombstones of a group and of some of its offsets are written.
func (g *Group) checkDeleted(offsets int) {
	invariant.Check(g.members.size() == 0, "group %q is deleted with its members", g.id)
	invariant.Check(offsets >= max(len(g.offsets), len(g.pending)),
		"group %q is deleted without its offsets", g.id)
}

// checkExpired runs before offsets expire. It walks the open transactions, so it is costly.
func (m *machine) checkExpired(g *Group, expired []offsetKey) {
	isPending := false
	for _, offsets := range m.transactions { // order: whether there is any
		for _, at := range expired {
			isPending = isPending || offsets[pendingKey{g.id, at}] != nil
		}
	}
	invariant.Check(!isPending, "group %q: an offset expires within a transaction", g.id)
}

// checkInvariants compares what a group derives from its members with the members.
func (c *modernGroup[A, X]) checkInvariants() {
	id := c.group.id
	for _, instance := range sortedKeys(c.static) {
		mb := c.members[c.static[instance]]
		invariant.Check(mb != nil && sameString(mb.instanceID, &instance),
			"group %q: instance id %q is not that of its member", id, instance)
	}
	for _, mb := range c.sorted() {
		invariant.Check(c.gone || c.timers[mb.id] != nil && c.timers[mb.id].session != nil,
			"group %q: member %q has no session", id, mb.id)
	}
	for _, member := range sortedKeys(c.timers) {
		invariant.Check(c.members[member] != nil,
			"group %q: %q has timers and is no member", id, member)
	}
	c.typ.checkIndex()
}

// checkInvariants checks that replaying the heartbeat's records has stored what it decided.
func (h *heartbeat[A, X]) checkInvariants() {
	stored := h.modern.members[h.is.id]
	invariant.Check(
		stored != nil && stored.samePlace(h.is) && stored.previousEpoch == h.is.previousEpoch &&
			stored.sameMetadata(h.is),
		"group %q: the records have member %+v, the response %+v", h.groupID, stored, h.is)
	h.modern.checkInvariants()
	h.modern.typ.checkExclusive(h.was, h.is, h.hasAssigned)
}

// A share group has no index, and its members may have the same partitions.
func (c *shareGroup) checkIndex()                              {}
func (c *shareGroup) checkExclusive(_, _ *shareMember, _ bool) {}

func (c *consumerGroup) checkIndex() {
	owners, matched := map[topicPartition]int{}, map[string]int{}
	for _, mb := range c.sorted() {
		for p := range mb.assigned.union(mb.revoking) { // order: sums
			owners[p]++
		}
		matched[mb.meta.regex]++
	}
	delete(matched, "")
	invariant.Check(maps.Equal(owners, c.owners) && maps.Equal(matched, c.matched),
		"group %q: the owners or regular expressions are not those of the members", c.group.id)
}

func (c *consumerGroup) checkExclusive(was, is *consumerMember, hasAssigned bool) {
	for _, p := range is.assigned.sorted() {
		invariant.Check(was.assigned.has(p) || c.owners[p] == 1,
			"group %q: member %q got partition %d, which another member has", c.group.id, is.id,
			p.index)
	}
	if hasAssigned {
		checkDisjoint(c.modernGroup, func(s partitionSet) map[topicPartition]int32 { return s })
	}
}

func (c *streamsGroup) checkIndex() {
	rebuilt := &streamsGroup{holders: map[holding]int{}}
	for _, mb := range c.sorted() {
		rebuilt.index(mb, 1)
	}
	invariant.Check(maps.Equal(rebuilt.holders, c.holders),
		"group %q: the holders of tasks are not the members", c.group.id)
}

func (c *streamsGroup) checkExclusive(was, is *streamsMember, hasAssigned bool) {
	for _, t := range is.assigned[streams.Active].Sorted() {
		holders := c.holders[holding{streams.Active, "", t}]
		invariant.Check(was.assigned[streams.Active].Has(t) || holders == 1,
			"group %q: member %q got task %v, which is active in another member", c.group.id,
			is.id, t)
	}
	if hasAssigned {
		checkDisjoint(c.modernGroup, func(t roleTasks) map[streams.Task]int32 { return t[streams.Active] })
	}
}

// checkDisjoint checks that no two members have the same exclusive part in their targets.
func checkDisjoint[A assignable[A], X memberMetadata[X], P comparable](
	c *modernGroup[A, X], exclusive func(A) map[P]int32,
) {
	all, sum := map[P]int32{}, 0
	for _, mb := range c.sorted() {
		part := exclusive(c.target[mb.id])
		maps.Copy(all, part)
		sum += len(part)
	}
	invariant.Check(len(all) == sum, "group %q: the targets of two members overlap", c.group.id)
}

// checkInvariants compares what a classic group derives from its members with the members.
func (c *classic) checkInvariants() {
	id, joining, supported := c.group.id, 0, map[string]int{}
	for _, mb := range c.members {
		if mb.joining != nil {
			joining++
		}
		for _, p := range mb.protocols {
			supported[p.name]++
		}
	}
	invariant.Check(joining == c.joining,
		"group %q: %d members wait, not %d", id, joining, c.joining)
	invariant.Check(maps.Equal(supported, c.supported), "group %q: wrong counts of protocols", id)
	for _, mb := range append(sortedValues(c.byID), sortedValues(c.byIns)...) {
		invariant.Check(slices.Contains(c.members, mb),
			"group %q: %q is indexed and no member", id, mb.id)
	}
}

// checkPending checks that the transactions and the groups know the same pending offsets.
func (m *machine) checkPending() {
	inGroups, inTransactions := 0, 0
	for _, g := range m.sorted() {
		for _, at := range g.sortedPending() {
			for _, producer := range g.pending[at] {
				invariant.Check(m.transactions[producer][pendingKey{g.id, at}] != nil,
					"group %q: producer %d has no pending offset for %v", g.id, producer, at)
				inGroups++
			}
		}
	}
	for _, offsets := range m.transactions { // order: a sum
		inTransactions += len(offsets)
	}
	invariant.Check(inGroups == inTransactions,
		"groups have %d pending offsets, transactions %d", inGroups, inTransactions)
}
