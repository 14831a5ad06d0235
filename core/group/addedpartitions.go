package group

import (
	"cmp"
	"math"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
)

// A consumer starts at the end of a partition for which its group has no offset, unless it sets
// auto.offset.reset. In a partition that is added to its topic, it would skip the records that were
// written before its next rebalance. With Config.StartsAddedPartitions the group starts at 0.
//
// Each offset's record says how many partitions of the topic the group knows. A partition beyond
// them was added while the group read the topic, whichever coordinator was running then.
// OffsetFetch returns 0 for it at once. The coordinator also commits that 0, so that it counts for
// the lag, and stays with a broker that lacks this rule. Only that commit raises the number.

// knownPartitions returns how many partitions of a topic the group knows; 0 if no offset says so.
func (g *Group) knownPartitions(t *metadata.Topic) (known int32) {
	count := int32(len(t.Partitions))
	if len(g.offsets) < len(t.Partitions) { // one request may name many small groups
		for at, o := range g.offsets { // order: a maximum
			if at.topic == t.Name && at.partition < count && o.isOfTopic(t.ID) {
				known = max(known, o.knownPartitions)
			}
		}
		return known
	}
	for i := int32(0); i < count && known < count; i++ {
		if o := g.offsetIn(t, i); o != nil {
			known = max(known, o.knownPartitions)
		}
	}
	return known
}

// offsetIn returns nil for the offset of an earlier topic of the same name.
func (g *Group) offsetIn(t *metadata.Topic, partition int32) *offset {
	if o := g.offsets[offsetKey{t.Name, partition}]; o != nil && o.isOfTopic(t.ID) {
		return o
	}
	return nil
}

// reads reports whether the group has a member that is known to read a topic by committed offsets.
func (g *Group) reads(topic string) bool {
	if c, isClassic := g.members.(*classic); isClassic {
		return c.topics[topic]
	}
	return g.members.groupType() != event.ShareGroup && g.members.isSubscribed(topic)
}

// trackedTopic returns nil if the topic does not exist, or if the rule of this file is off.
func (m *machine) trackedTopic(name string) *metadata.Topic {
	if !m.coordinator.cfg.StartsAddedPartitions {
		return nil
	}
	return m.coordinator.image().Topic(name)
}

// knownPartitionsAt returns the number for the record of a client's offset. A group that begins to
// read a topic knows all its partitions.
func (b *commit) knownPartitionsAt(at offsetKey) int32 {
	t := b.machine.trackedTopic(at.topic)
	switch {
	case t == nil:
		return 0
	case t == b.topic:
		return b.known
	}
	b.topic, b.known = t, int32(len(t.Partitions))
	if g := b.of; g != nil {
		// The usual commit needs no search.
		if old := g.offsetIn(t, at.partition); old == nil || old.knownPartitions != b.known {
			b.known = cmp.Or(g.knownPartitions(t), b.known)
		}
	}
	return b.known
}

// addedPartitions returns the range of a topic's partitions that start at offset 0 if they have no
// offset. A member may have been assigned a partition that this broker does not know yet.
func (m *machine) addedPartitions(g *Group, topic string) (first, end int32) {
	t := m.trackedTopic(topic)
	if t == nil {
		return 0, 0
	}
	switch first = g.knownPartitions(t); {
	case first == 0:
		return 0, 0
	case g.reads(topic):
		return first, math.MaxInt32
	}
	return first, int32(len(t.Partitions))
}

// beginReading stores the number of partitions for a group that fetches the offsets of a topic and
// has none. Some consumers commit only after a first record, which may be in an added partition.
func (m *machine) beginReading(group, topic string) {
	g, t := m.groups[group], m.trackedTopic(topic)
	if g == nil || t == nil || len(t.Partitions) == 0 || g.offsetIn(t, 0) != nil ||
		g.knownPartitions(t) > 0 || !g.reads(topic) {
		return
	}
	if at := (offsetKey{topic, 0}); !g.isPending(at) && m.takeRoom(weighOffset(at, "")) {
		placeholder := m.ownOffset(t, noOffset, int32(len(t.Partitions)))
		// After an error the next OffsetFetch tries again.
		_ = m.log.Append([]coordinator.Record{offsetRecord(g.id, at, placeholder)}, nil)
	}
}

func (m *machine) ownOffset(t *metadata.Topic, next int64, known int32) *offset {
	return &offset{
		offset: next, leaderEpoch: -1, committedAt: m.now(), expiresAt: -1, topicID: t.ID,
		knownPartitions: known, isOwn: true,
	}
}

// takeRoom counts the memory of offsets that no client has asked for. They stay out of the last
// quarter of the limit.
func (m *machine) takeRoom(bytes int64) bool {
	room := m.gauges.ledger.Room(statelimit.Offsets)
	if bytes > 0 && room.Limit > 0 && room.Used+bytes > room.Limit/4*3 {
		return false
	}
	m.gauges.offsets.Add(bytes)
	return true
}

// grownTopics returns the former number of partitions of each topic that has got more.
func grownTopics(d *metadata.Delta) (grown map[string]int32) {
	for i, p := range d.Created {
		if isFirst := i == 0 || d.Created[i-1].Topic != p.Topic; isFirst && p.Index > 0 {
			if grown == nil {
				grown = map[string]int32{}
			}
			grown[p.Topic] = p.Index
		}
	}
	return grown
}

// startAddedPartitions commits offset 0 of the partitions that groups do not know yet. It runs when
// topics have grown, after a load, and with each cleanup for the records that could not be written.
func (m *machine) startAddedPartitions(grown map[string]int32) {
	if !m.coordinator.cfg.StartsAddedPartitions {
		return
	}
	var records []coordinator.Record
	for _, g := range m.sorted() {
		known := m.knownTopics(g, grown)
		for _, name := range sortedKeys(known) {
			t := m.trackedTopic(name)
			if count := int32(len(t.Partitions)); known[name] < count {
				records = append(records, m.startRecords(g, t, cmp.Or(known[name], grown[name], count))...)
			}
		}
	}
	if records != nil {
		m.appendInPieces(singly(records), func(error) {})
	}
}

// knownTopics returns knownPartitions of the topics of which a group has offsets, and of the grown
// topics that it reads.
func (m *machine) knownTopics(g *Group, grown map[string]int32) map[string]int32 {
	known := map[string]int32{}
	for name := range grown { // order: a map
		if m.trackedTopic(name) != nil && g.reads(name) {
			known[name] = 0
		}
	}
	for at, o := range g.offsets { // order: a maximum
		if t := m.trackedTopic(at.topic); t != nil && o.isOfTopic(t.ID) {
			known[at.topic] = max(known[at.topic], o.knownPartitions)
		}
	}
	return known
}

// startRecords commits offset 0 from a partition on. It then stores the earlier offsets again with
// the new number of partitions, so that an added partition's offset can be deleted. That also gives
// a number to the offsets that Apache Kafka or an older release has stored.
//
// It leaves a partition alone for which a transaction is under way: a later record would win.
func (m *machine) startRecords(
	g *Group, t *metadata.Topic, first int32,
) (all []coordinator.Record) {
	known, count := first, int32(len(t.Partitions))
	for ; known < count; known++ {
		at := offsetKey{t.Name, known}
		if g.offsetIn(t, known) != nil {
			continue
		}
		if g.isPending(at) {
			break
		}
		all = append(all, offsetRecord(g.id, at, m.ownOffset(t, 0, known+1)))
	}
	if !m.takeRoom(int64(len(all)) * weighOffset(offsetKey{topic: t.Name}, "")) {
		return nil
	}
	for i := range count {
		at, o := offsetKey{t.Name, i}, g.offsetIn(t, i)
		if o != nil && o.knownPartitions < known && o.expiresAt < 0 && !g.isPending(at) {
			again := *o
			again.knownPartitions = known
			all = append(all, offsetRecord(g.id, at, &again))
		}
	}
	return all
}
