package group

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
)

// A machine applies a record before it is committed. That takes up to replica.lag.time.max.ms with
// a degraded follower, and has no end below min.insync.replicas. So a response waits only for the
// records that it reveals, and OffsetFetch returns the offsets as of the high watermark.

// subject is the part of a group that a record changes.
type subject struct {
	group     string
	ofOffsets bool // else of its members, or of its existence
}

func membership(group string) subject { return subject{group, false} }
func offsetsOf(group string) subject  { return subject{group, true} }

// change is a record of this leader epoch.
type change struct {
	subject
	end int64 // the offset after the record

	// Only for offsets:
	at     offsetKey
	before offsetState
}

// offsetState is what OffsetFetch needs to know of a partition.
type offsetState struct {
	offset    *offset // nil: none
	isPending bool
}

// uncommitted is what the records from the high watermark on have changed.
type uncommitted struct {
	changes []change // in the order of the log
	// inherited is the end of the last loaded record of a subject. The predecessor may have
	// acknowledged that record, so the state before it is no right response.
	inherited    map[subject]int64
	inheritedEnd int64
}

// note precedes the change that a record makes.
func (m *machine) note(c change) {
	u := &m.uncommitted
	switch {
	case m.loaded:
		m.forgetCommitted()
		u.changes = append(u.changes, c)
	case c.end > m.log.HighWatermark():
		if u.inherited == nil {
			u.inherited = map[subject]int64{}
		}
		u.inherited[c.subject], u.inheritedEnd = c.end, c.end
	}
}

func (m *machine) noteMembers(group string, r coordinator.Replayed) {
	m.note(change{subject: membership(group), end: r.Offset + 1})
}

func (m *machine) noteOffset(g *Group, at offsetKey, end int64) {
	m.note(change{offsetsOf(g.id), end, at, g.stateOf(at)})
}

func (g *Group) stateOf(at offsetKey) offsetState {
	return offsetState{g.offsets[at], g.isPending(at)}
}

func (m *machine) forgetCommitted() {
	u, hw := &m.uncommitted, m.log.HighWatermark()
	for len(u.changes) > 0 && u.changes[0].end <= hw {
		u.changes[0] = change{}
		u.changes = u.changes[1:]
	}
	if u.inheritedEnd <= hw {
		u.inherited = nil
	}
}

// endOf returns an offset below which all records of a subject are.
func (m *machine) endOf(s subject) int64 {
	m.forgetCommitted()
	for _, c := range slices.Backward(m.uncommitted.changes) {
		if c.subject == s {
			return c.end
		}
	}
	return m.uncommitted.inherited[s]
}

// endOfMemberships is endOf for the members of all groups.
func (m *machine) endOfMemberships() (end int64) {
	m.forgetCommitted()
	for _, c := range slices.Backward(m.uncommitted.changes) {
		if !c.ofOffsets {
			return c.end
		}
	}
	for s, inherited := range m.uncommitted.inherited { // order: a maximum
		if !s.ofOffsets {
			end = max(end, inherited)
		}
	}
	return end
}

// whenAssigned calls answer when a response may reveal a group's members and their assignments.
func (m *machine) whenAssigned(group string, answer func(error)) {
	m.log.Await(m.endOf(membership(group)), coordinator.AnyWitness, answer)
}

// whenStored is whenAssigned for a response that has no assignment.
func (m *machine) whenStored(group string, answer func(error)) {
	m.log.Await(m.endOf(membership(group)), coordinator.NoWitness, answer)
}

// offsetView is the offsets of a group at some place in the log.
type offsetView struct {
	latest *Group
	undone map[offsetKey]offsetState // of the partitions that have changed since
}

// undo returns a group's offsets as they were before the uncommitted changes of this leader epoch.
func (m *machine) undo(group string) map[offsetKey]offsetState {
	m.forgetCommitted()
	undone := map[offsetKey]offsetState{}
	for _, c := range slices.Backward(m.uncommitted.changes) {
		if c.subject == offsetsOf(group) {
			undone[c.at] = c.before
		}
	}
	return undone
}

func (v offsetView) stateOf(at offsetKey) offsetState {
	if state, isUndone := v.undone[at]; isUndone {
		return state
	}
	return v.latest.stateOf(at)
}

// sorted returns the partitions that have an offset.
func (v offsetView) sorted() []offsetKey {
	keys := append(slices.SortedFunc(maps.Keys(v.undone), compareKeys), v.latest.offsets.sorted()...)
	slices.SortFunc(keys, compareKeys)
	return slices.DeleteFunc(slices.Compact(keys), func(at offsetKey) bool {
		return v.stateOf(at).offset == nil
	})
}
