package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// onCleanup drops the offsets that have been of no use for too long, and groups without offsets and members (KIP-211).
func (m *machine) onCleanup() {
	m.cleanup.Reset(m.coordinator.cfg.RetentionCheckInterval)
	var units []unit
	groups := m.sorted()
	for _, g := range groups {
		expired, all := m.expired(g)
		if m.isCostly() {
			m.checkExpired(g, expired)
		}
		for _, at := range expired {
			units = append(units, unit{offsetTombstone(g.id, at)})
		}
		if all && g.members.isEmpty() && g.members.groupType() != event.ShareGroup { // a share group has no offsets here
			g.checkDeleted(len(expired))
			units = append(units, g.members.tombstones())
		}
	}
	m.appendInPieces(units, func(error) {}) // what could not be written is found again next time
	for _, g := range groups {
		m.reportIfDeleted(g, event.ReasonRetention)
	}
	m.expireOldOffsets()
	m.startAddedPartitions(nil)
}

// expired are the partitions whose offsets go, and whether no offset is left then, pending ones included.
func (m *machine) expired(g *Group) (gone []offsetKey, all bool) {
	for _, at := range g.offsets.sorted() {
		if !g.isPending(at) && !g.members.isSubscribed(at.topic) && m.isDue(g, g.offsets[at]) {
			gone = append(gone, at)
		}
	}
	return gone, len(gone) == len(g.offsets) && len(g.pending) == 0
}

// isDue reports whether an offset that no member needs goes even if the node has room for it.
func (m *machine) isDue(g *Group, o *offset) bool {
	isKept := m.coordinator.cfg.KeepsOffsets && o.expiresAt < 0
	return o.isPlaceholder() || !isKept && m.isExpired(g, o)
}

func (m *machine) isExpired(g *Group, o *offset) bool {
	since, ok := g.members.offsetsAge(o)
	switch {
	case !ok:
		return false
	case o.expiresAt >= 0:
		return m.now() >= o.expiresAt
	}
	return m.now()-since >= m.coordinator.cfg.OffsetsRetention.Milliseconds()
}

// unusedSince is since when (ms) an offset has not been of use, in a group that may have lost its last member then. The offsets of such a group
// are of use for the whole retention from then on (KIP-211): a consumer of a quiet topic may have committed long before. Kafka counts from
// the commit all the same.
func (o *offset) unusedSince(isEmpty bool, emptied int64) int64 {
	if isEmpty {
		return max(o.committedAt, emptied)
	}
	return o.committedAt
}

// offsetsAge implements members. While there are members only a stable group of consumers is known not to want a topic.
func (c *classic) offsetsAge(o *offset) (since int64, ok bool) {
	switch {
	case c.typ == "":
		return o.committedAt, true // nobody but the commits tells of whom this is
	case c.state == empty && c.since >= 0:
		return c.since, true
	case c.state == empty:
		return o.committedAt, true
	case c.state == stable && c.typ == consumerType && c.topics != nil:
		return o.committedAt, true
	}
	return 0, false
}

// forgetTopics drops the offsets of topics that were deleted.
func (m *machine) forgetTopics(deleted []metadata.TopicRef) {
	ids := make(map[string][16]byte, len(deleted))
	for _, t := range deleted {
		ids[t.Name] = t.ID
	}
	byGroup := map[string][]coordinator.Record{}
	for _, g := range m.groups { // order: the groups with records are sorted below
		var records []coordinator.Record
		if c, ok := g.members.(*shareGroup); ok {
			records = c.forgetTopics(deleted)
		}
		for _, at := range keysOfTopics(g.offsets, ids) {
			if g.offsets[at].isOfTopic(ids[at.topic]) {
				records = append(records, offsetTombstone(g.id, at))
			}
		}
		for _, at := range keysOfTopics(g.pending, ids) {
			if g.offsets[at] == nil {
				records = append(records, offsetTombstone(g.id, at))
			}
		}
		if len(records) > 0 {
			byGroup[g.id] = records
		}
	}
	m.appendInPieces(singly(slices.Concat(sortedValues(byGroup)...)), func(error) {})
}

// keysOfTopics returns a table's keys of some topics, sorted. It does not sort the other keys.
func keysOfTopics[V any](table map[offsetKey]V, topics map[string][16]byte) (keys []offsetKey) {
	for at := range table { // order: sorted below
		if _, found := topics[at.topic]; found {
			keys = append(keys, at)
		}
	}
	slices.SortFunc(keys, compareKeys)
	return keys
}
