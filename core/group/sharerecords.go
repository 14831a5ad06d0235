package group

import (
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kbin"
)

// The keys of share groups' records.
const (
	keyShareMember         = 10
	keyShareGroup          = 11
	keyShareTargetMetadata = 12
	keyShareTargetMember   = 13
	keyShareCurrent        = 14
	keyShareReady          = 15 // Kafka's ShareGroupStatePartitionMetadata
)

func (c *shareGroup) epochRecord(epoch int32, hash uint64) coordinator.Record {
	v := kbin.AppendInt64(kbin.AppendInt32(newValue(), epoch), int64(hash))
	return coordinator.Record{Key: consumerKey(keyShareGroup, c.group.id), Value: append(v, noTags)}
}

func (c *shareGroup) memberRecord(mb *shareMember) coordinator.Record {
	v := kstring.AppendCompactNullable(newValue(), mb.rackID)
	v = kstring.AppendCompact(kstring.AppendCompact(v, mb.client.ID), mb.client.Host)
	v = append(appendStrings(v, mb.meta.topics), noTags)
	return coordinator.Record{Key: memberKey(keyShareMember, c.group.id, mb.id), Value: v}
}

func (c *shareGroup) targetRecord(member string, target partitionSet) coordinator.Record {
	v := append(appendTopics(newValue(), target), noTags)
	return coordinator.Record{Key: memberKey(keyShareTargetMember, c.group.id, member), Value: v}
}

func (c *shareGroup) currentRecord(mb *shareMember) coordinator.Record {
	v := kbin.AppendInt32(kbin.AppendInt32(newValue(), mb.epoch), mb.previousEpoch)
	v = append(appendTopics(kbin.AppendInt8(v, int8(memberStable)), mb.assigned), noTags)
	return coordinator.Record{Key: memberKey(keyShareCurrent, c.group.id, mb.id), Value: v}
}

func appendTopics(v []byte, s partitionSet) []byte {
	topics := s.byTopic()
	v = kbin.AppendCompactArrayLen(v, len(topics))
	for _, t := range topics {
		v = append(appendPartitions(v, t), noTags)
	}
	return v
}

// readyRecord tells which partitions can be shared, and which states are being begun or deleted.
func (c *shareGroup) readyRecord(ready shareReady) coordinator.Record {
	v := appendReady(appendReady(newValue(), ready.beginning), ready.topics)
	v = kbin.AppendCompactArrayLen(v, len(ready.deleting))
	for _, id := range sortedIDs(ready.deleting) {
		v = append(kstring.AppendCompact(append(v, id[:]...), ready.deleting[id]), noTags)
	}
	v = append(v, noTags)
	return coordinator.Record{Key: consumerKey(keyShareReady, c.group.id), Value: v}
}

func appendReady(v []byte, topics map[[16]byte]*readyTopic) []byte {
	v = kbin.AppendCompactArrayLen(v, len(topics))
	for _, id := range sortedIDs(topics) {
		v = kstring.AppendCompact(append(v, id[:]...), topics[id].name)
		v = append(appendInts(v, topics[id].partitions), noTags)
	}
	return v
}

func readReady(value []byte) (ready shareReady, ok bool) {
	r := readValue(value)
	ready = shareReady{}.clone()
	for _, topics := range []map[[16]byte]*readyTopic{ready.beginning, ready.topics} {
		r.array(func() {
			id, t := r.topic()
			topics[id] = t
		})
	}
	r.array(func() {
		id := r.b.Uuid()
		ready.deleting[id] = r.b.CompactString()
		r.noTags()
	})
	r.noTags()
	return ready, r.done()
}

func (r *valueReader) topic() ([16]byte, *readyTopic) {
	id := r.b.Uuid()
	t := &readyTopic{name: r.b.CompactString(), partitions: r.ints()}
	slices.Sort(t.partitions) // Kafka writes them in any order
	r.noTags()
	return id, t
}

func (c *shareGroup) readEpoch(value []byte) bool {
	r := readValue(value)
	if epoch, hash := r.b.Int32(), r.b.Int64(); r.done() {
		c.epoch, c.metadataHash = epoch, uint64(hash)
	}
	return r.done()
}

func (c *shareGroup) readMember(u *shareMember, value []byte) bool {
	r := readValue(value)
	u.rackID = r.b.CompactNullableString()
	u.client.ID, u.client.Host = r.b.CompactString(), r.b.CompactString()
	u.meta.topics = distinct(r.strings())
	return r.done()
}

func (c *shareGroup) readCurrent(u *shareMember, value []byte) bool {
	r := readValue(value)
	u.epoch, u.previousEpoch = r.b.Int32(), r.b.Int32()
	r.b.Int8() // there is one state
	u.assigned = r.topicPartitions()
	return r.done()
}

func (c *shareGroup) readTarget(value []byte) (partitionSet, bool) { return readPartitions(value) }

func (c *shareGroup) replayOwn(_ int16, _ string, value []byte) {
	if value == nil {
		c.ready = shareReady{}
	} else if ready, ok := readReady(value); ok {
		c.ready = ready
	}
}
