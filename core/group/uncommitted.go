package group

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
)

// A machine applies a record before it is committed. That takes up to replica.lag.time.max.ms with
// a degraded follower, and has no end below min.insync.replicas. So a response waits only for the
// records that it reveals, and OffsetFetch and ListGroups respond as of the high watermark.

// subject is the part of a group that a record changes.
type subject struct {
	group     string
	ofOffsets bool // else of its members, or of its existence
}

func membership(group string) subject { return subject{group, false} }
func offsetsOf(group string) subject  { return subject{group, true} }

// change is a record of this leader epoch, or the adjacent records of a group's members in a batch.
type change struct {
	subject
	end int64 // the offset after the last record

	// Only for members:
	listed *summary // before the change; nil: the group did not exist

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
	c, changes := change{subject: membership(group), end: r.Offset + 1}, m.uncommitted.changes
	// A batch is committed as a whole, and a summary may cost a look at each member.
	if n := len(changes); n > 0 && changes[n-1].subject == c.subject {
		if isOfThisBatch := changes[n-1].end > m.log.Applied(); isOfThisBatch {
			changes[n-1].end = c.end
			return
		}
	}
	if g := m.groups[group]; g != nil && m.loaded {
		c.listed = g.summary()
	}
	m.note(c)
}

func (m *machine) noteOffset(g *Group, at offsetKey, end int64) {
	m.note(change{subject: offsetsOf(g.id), end: end, at: at, before: g.stateOf(at)})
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

// endOfInheritedMembers returns the end of the last loaded record of any group's members.
func (m *machine) endOfInheritedMembers() (end int64) {
	m.forgetCommitted()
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

// summary is what ListGroups returns of a group.
type summary struct{ kind, state, protocolType string }

func (g *Group) summary() *summary {
	return &summary{g.members.kind(), g.members.stateName(), g.members.protocolType()}
}

// summaries returns the groups as they were before the uncommitted changes of this leader epoch.
func (m *machine) summaries() map[string]*summary {
	m.forgetCommitted()
	all := make(map[string]*summary, len(m.groups))
	for id, g := range m.groups { // order: a map
		all[id] = g.summary()
	}
	for _, c := range slices.Backward(m.uncommitted.changes) {
		switch {
		case c.ofOffsets:
		case c.listed == nil:
			delete(all, c.group)
		default:
			all[c.group] = c.listed
		}
	}
	return all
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
		o := v.stateOf(at).offset
		return o == nil || o.isPlaceholder()
	})
}
