package group

import (
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/streams"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The keys of streams groups' records.
const (
	keyStreamsGroup          = 17
	keyStreamsMember         = 19
	keyStreamsTargetMetadata = 20
	keyStreamsTargetMember   = 21
	keyStreamsCurrent        = 22
	keyStreamsTopology       = 23
)

// valueTags are the tagged fields of a value, which come in order.
type valueTags struct {
	n      uint32
	fields []byte
}

func (t *valueTags) add(tag uint32, field []byte) {
	t.n++
	t.fields = kbin.AppendUvarint(kbin.AppendUvarint(t.fields, tag), uint32(len(field)))
	t.fields = append(t.fields, field...)
}

// addInt adds an int32 whose default is -1.
func (t *valueTags) addInt(tag uint32, n int32) {
	if n != -1 {
		t.add(tag, kbin.AppendInt32(nil, n))
	}
}

func (t *valueTags) appendTo(v []byte) []byte {
	return append(
		kbin.AppendUvarint(v, t.n), t.fields...,
	)
}

func (c *streamsGroup) epochRecord(epoch int32, hash uint64, x streamsEpoch) coordinator.Record {
	v := kbin.AppendInt64(kbin.AppendInt32(newValue(), epoch), int64(hash))
	var tags valueTags
	tags.addInt(0, x.validatedEpoch)
	if x.settings != nil {
		all := kbin.AppendCompactArrayLen(nil, len(x.settings))
		for _, s := range x.settings {
			all = append(kstring.AppendCompact(kstring.AppendCompact(all, s.key), s.value), noTags)
		}
		tags.add(1, all)
	}
	tags.addInt(2, x.described)
	tags.addInt(3, x.undescribable)
	return coordinator.Record{Key: consumerKey(keyStreamsGroup, c.group.id), Value: tags.appendTo(v)}
}

func (c *streamsGroup) readEpoch(value []byte) bool {
	r, u := readValue(value), newStreamsEpoch()
	epoch, hash := r.b.Int32(), uint64(r.b.Int64())
	r.eachTag(func(tag uint32, f *valueReader) {
		switch tag {
		case 0:
			u.validatedEpoch = f.b.Int32()
		case 1:
			u.settings = []streamsSetting{}
			f.array(func() {
				u.settings = append(u.settings, streamsSetting{f.b.CompactString(), f.b.CompactString()})
				f.noTags()
			})
		case 2:
			u.described = f.b.Int32()
		case 3:
			u.undescribable = f.b.Int32()
		}
	})
	if r.done() {
		c.epoch, c.metadataHash, c.streamsEpoch = epoch, hash, u
	}
	return r.done()
}

func (c *streamsGroup) replayOwn(_ int16, _ string, value []byte) {
	if value == nil {
		c.topology = nil
	} else if len(value) > 2 && value[0] == 0 && value[1] == 0 { // of version 0
		if t, ok := streams.ReadTopology(value[2:]); ok {
			c.topology = t
		}
	}
}

func (c *streamsGroup) topologyRecord(t *streams.Topology) coordinator.Record {
	return coordinator.Record{
		Key: consumerKey(keyStreamsTopology, c.group.id), Value: t.AppendTo(newValue()),
	}
}

func (c *streamsGroup) memberRecord(mb *streamsMember) coordinator.Record {
	v := kstring.AppendCompactNullable(newValue(), mb.instanceID)
	v = kstring.AppendCompactNullable(v, mb.rackID)
	v = kstring.AppendCompact(kstring.AppendCompact(v, mb.client.ID), mb.client.Host)
	v = kbin.AppendInt32(kbin.AppendInt32(v, mb.rebalanceTimeout), mb.meta.topologyEpoch)
	v = kstring.AppendCompact(v, mb.meta.processID)
	if e := mb.meta.endpoint; e != nil {
		v = kstring.AppendCompact(append(v, 1), e.Host)
		v = append(kbin.AppendUint16(v, e.Port), noTags)
	} else {
		v = kbin.AppendInt8(v, -1)
	}
	v = kbin.AppendCompactArrayLen(v, len(mb.meta.tags))
	for _, t := range mb.meta.tags {
		v = append(kstring.AppendCompact(kstring.AppendCompact(v, t.Key), t.Value), noTags)
	}
	return coordinator.Record{
		Key: memberKey(keyStreamsMember, c.group.id, mb.id), Value: append(v, noTags),
	}
}

func (c *streamsGroup) readMember(u *streamsMember, value []byte) bool {
	r := readValue(value)
	u.instanceID, u.rackID = r.b.CompactNullableString(), r.b.CompactNullableString()
	u.client.ID, u.client.Host = r.b.CompactString(), r.b.CompactString()
	u.rebalanceTimeout, u.meta.topologyEpoch, u.meta.processID = r.b.Int32(), r.b.Int32(), r.b.CompactString()
	u.meta.endpoint, u.meta.tags = nil, nil
	if r.b.Int8() > 0 {
		u.meta.endpoint = &kmsg.Endpoint{Host: r.b.CompactString(), Port: r.b.Uint16()}
		r.noTags()
	}
	r.array(func() {
		u.meta.tags = append(
			u.meta.tags, kmsg.TopicInfoConfig{Key: r.b.CompactString(), Value: r.b.CompactString()},
		)
		r.noTags()
	})
	r.noTags()
	return r.done()
}

func (c *streamsGroup) targetRecord(member string, target roleTasks) coordinator.Record {
	v := newValue()
	for _, set := range target {
		v = appendTaskIDs(v, set, false)
	}
	return coordinator.Record{
		Key: memberKey(keyStreamsTargetMember, c.group.id, member), Value: append(v, noTags),
	}
}

// appendTaskIDs appends tasks, with the epochs of their assignment in tagged field 0 if they count.
func appendTaskIDs(v []byte, set streams.TaskSet, withEpochs bool) []byte {
	ids := set.IDs()
	v = kbin.AppendCompactArrayLen(v, len(ids))
	for _, t := range ids {
		v = appendInts(kstring.AppendCompact(v, t.SubtopologyID), t.Partitions)
		var tags valueTags
		if withEpochs {
			epochs := make([]int32, len(t.Partitions))
			for i, p := range t.Partitions {
				epochs[i] = set[streams.Task{Subtopology: t.SubtopologyID, Partition: p}]
			}
			tags.add(0, appendInts(nil, epochs))
		}
		v = tags.appendTo(v)
	}
	return v
}

// readTasks reads the tasks of all roles. Active ones without epochs are as old as the member's
// epoch.
func (r *valueReader) readTasks(memberEpoch int32) roleTasks {
	tasks := roleTasks(streams.NoTasks())
	for role, set := range tasks {
		r.array(func() {
			subtopology, partitions := r.b.CompactString(), r.ints()
			var epochs []int32
			r.tags(func(f *valueReader) { epochs = f.ints() })
			for i, p := range partitions {
				epoch := int32(0)
				if role == int(streams.Active) {
					epoch = max(memberEpoch, 0)
				}
				if len(epochs) == len(partitions) {
					epoch = epochs[i]
				}
				set[streams.Task{Subtopology: subtopology, Partition: p}] = epoch
			}
		})
	}
	return tasks
}

func (c *streamsGroup) readTarget(value []byte) (roleTasks, bool) {
	r := readValue(value)
	tasks := r.readTasks(0)
	r.noTags()
	return tasks, r.done()
}

func (c *streamsGroup) currentRecord(mb *streamsMember) coordinator.Record {
	v := kbin.AppendInt32(kbin.AppendInt32(newValue(), mb.epoch), mb.previousEpoch)
	v = kbin.AppendInt8(v, int8(streamsStateOf(mb.state)))
	for _, tasks := range []roleTasks{mb.assigned, mb.revoking} {
		for role, set := range tasks {
			v = appendTaskIDs(v, set, role == int(streams.Active))
		}
	}
	return coordinator.Record{
		Key: memberKey(keyStreamsCurrent, c.group.id, mb.id), Value: append(v, noTags),
	}
}

func (c *streamsGroup) readCurrent(u *streamsMember, value []byte) bool {
	r := readValue(value)
	u.epoch, u.previousEpoch = r.b.Int32(), r.b.Int32()
	u.state = stateOfStreams(streams.StateOf(r.b.Int8()))
	u.assigned, u.revoking = r.readTasks(u.epoch), r.readTasks(u.epoch)
	r.noTags()
	return r.done()
}
