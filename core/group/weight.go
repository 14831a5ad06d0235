package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/streams"
)

// Estimates of the memory that groups and offsets take, in bytes.
const (
	groupBytes     = 1600
	memberBytes    = 1200
	pendingBytes   = 350 // a member id that JoinGroup has given out
	partitionBytes = 60  // a partition or task in one set
	offsetsBytes   = 1200
	offsetBytes    = 170
	// usualBytes is what an assignment and an offset's metadata count for at least, so that small
	// changes need no admission.
	usualBytes = 64
)

func weighTexts(texts ...string) (bytes int64) {
	for _, s := range texts {
		bytes += 24 + int64(len(s))
	}
	return bytes
}

func weighOptional(texts ...*string) (bytes int64) {
	for _, s := range texts {
		if s != nil {
			bytes += weighTexts(*s)
		}
	}
	return bytes
}

func weighGroup(id string) int64 { return groupBytes + 2*weighTexts(id) }

// weighMember returns the part that all types have. An id is also a key of several maps.
func weighMember(id string, instanceID *string, c Client, protocols []protocol) int64 {
	bytes := memberBytes + 2*weighTexts(id) + 2*weighOptional(instanceID) + weighTexts(c.ID, c.Host)
	for _, p := range protocols {
		// A consumer's metadata is parsed into a set of topics too.
		bytes += 2*weighTexts(p.name) + 3*int64(len(p.metadata))
	}
	return bytes
}

func weighAssignment(assignment []byte) int64 { return int64(max(len(assignment), usualBytes)) }

func (mb *member) weight() int64 {
	return weighMember(mb.id, mb.instanceID, mb.client, mb.protocols) + weighAssignment(mb.assignment)
}

// weight implements members.
func (c *classic) weight() int64 {
	bytes := weighTexts(c.typ)
	for _, mb := range c.members {
		bytes += mb.weight()
	}
	for id := range c.pending { // order: a sum
		bytes += pendingBytes + weighTexts(id)
	}
	return bytes
}

func (s partitionSet) size() int { return len(s) }
func (t roleTasks) size() int    { return t.tasks().Len() }

func (x consumerMetadata) weight() int64 {
	return weighTexts(x.topics...) + 2*weighTexts(x.regex) + weighOptional(x.assignor)
}

func (x shareMetadata) weight() int64 { return weighTexts(x.topics...) }

func (x streamsMetadata) weight() int64 {
	bytes := weighTexts(x.processID)
	if x.endpoint != nil {
		bytes += weighTexts(x.endpoint.Host)
	}
	for _, t := range x.tags {
		bytes += weighTexts(t.Key, t.Value)
	}
	return bytes
}

// weight leaves out the member's partitions. It is 0 for nil.
func (mb *modernMember[A, X]) weight() int64 {
	if mb == nil {
		return 0
	}
	var protocols []protocol
	if mb.classic != nil {
		protocols = mb.classic.protocols
	}
	return weighMember(mb.id, mb.instanceID, mb.client, protocols) + weighOptional(mb.rackID) +
		mb.meta.weight()
}

// weighTarget includes the member's copy of its target, and the index of the owners.
func weighTarget[A assignable[A]](target A) int64 { return 3 * partitionBytes * int64(target.size()) }

// weight implements members.
func (c *modernGroup[A, X]) weight() (bytes int64) {
	for id, mb := range c.members { // order: a sum
		extra := max(mb.assigned.size()+mb.revoking.size()-c.target[id].size(), 0)
		bytes += mb.weight() + weighTarget(c.target[id]) + 2*partitionBytes*int64(extra)
	}
	return bytes
}

func (c *consumerGroup) weight() int64 {
	return c.modernGroup.weight() + weighRegexes(c.regexes)
}

func weighRegexes(all map[string]*resolvedRegex) (bytes int64) {
	for regex, resolved := range all { // order: a sum
		bytes += weighTexts(regex) + weighTexts(resolved.topics...)
	}
	return bytes
}

func (c *shareGroup) weight() int64 {
	bytes := c.modernGroup.weight()
	for _, topics := range []map[[16]byte]*readyTopic{c.ready.topics, c.ready.beginning} {
		for _, t := range topics { // order: a sum
			bytes += 2*partitionBytes + weighTexts(t.name) + 4*int64(len(t.partitions))
		}
	}
	return bytes
}

func (c *streamsGroup) weight() int64 {
	bytes := c.modernGroup.weight() + weighTopology(c.topology)
	for _, o := range c.offsets { // order: a sum
		bytes += o.weight()
	}
	return bytes
}

func (o taskOffsets) weight() (bytes int64) {
	for _, list := range [][]kmsg.TaskOffset{o.has, o.end} {
		for i := range list {
			bytes += 24 + weighTexts(list[i].SubtopologyID)
		}
	}
	return bytes
}

// weighTopology includes the topology's configured form.
func weighTopology(t *streams.Topology) (bytes int64) {
	if t == nil {
		return 0
	}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		bytes += 300 + weighTexts(s.SubtopologyID) + weighTexts(s.SourceTopics...) +
			weighTexts(s.RepartitionSinkTopics...)
		for _, g := range s.CopartitionGroups {
			indexes := len(g.SourceTopics) + len(g.SourceTopicRegex) + len(g.RepartitionSourceTopics)
			bytes += 80 + 2*int64(indexes)
		}
		bytes += weighInternalTopics(s.StateChangelogTopics) +
			weighInternalTopics(s.RepartitionSourceTopics)
	}
	return 2 * bytes
}

func weighInternalTopics(topics []kmsg.TopicInfo) (bytes int64) {
	for i := range topics {
		bytes += 80 + weighTexts(topics[i].Topic)
		for _, c := range topics[i].Configs {
			bytes += weighTexts(c.Key, c.Value)
		}
	}
	return bytes
}

func weighOffset(at offsetKey, metadata string) int64 {
	return offsetBytes + int64(len(at.topic)+max(len(metadata), usualBytes))
}

// weighOffsets returns the bytes of all offsets, with the groups that exist only for them.
func (m *machine) weighOffsets() (bytes int64) {
	for id, g := range m.groups { // order: a sum
		if g.hasOffsets() {
			bytes += offsetsBytes + weighTexts(id)
		}
		for at, o := range g.offsets { // order: a sum
			bytes += weighOffset(at, o.metadata)
		}
	}
	for _, pending := range m.transactions { // order: a sum
		for at, o := range pending { // order: a sum
			bytes += 2 * weighOffset(at.offsetKey, o.metadata)
		}
	}
	return bytes
}

func (g *Group) hasOffsets() bool { return len(g.offsets) > 0 || len(g.pending) > 0 }
