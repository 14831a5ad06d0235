package group

import (
	"encoding/binary"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The versions of keys tell what a record is about; those of values how it is written.
const (
	keyOffsetLegacy = 0
	keyOffset       = 1
	keyGroup        = 2

	valueGroup         = 3
	valueOffset        = 4
	valueOffsetExpires = 1 // has an expire timestamp, and no leader epoch
)

// knownPartitionsTag is a tagged field of an offset's value, which Apache Kafka ignores. It has
// knownPartitions as an int32, and isOwn as a boolean.
const (
	knownPartitionsTag  = 10880
	knownPartitionsSize = 5
)

// keyKind is the version that a record's key begins with; -1 if it has none.
func keyKind(key []byte) int16 {
	if len(key) < 2 {
		return -1
	}
	return int16(binary.BigEndian.Uint16(key))
}

func groupKey(id string) []byte {
	k := kmsg.NewGroupMetadataKey()
	k.Version, k.Group = keyGroup, id
	return k.AppendTo(nil)
}

func groupTombstone(id string) coordinator.Record { return coordinator.Record{Key: groupKey(id)} }

func groupRecord(id string, v *kmsg.GroupMetadataValue) coordinator.Record {
	v.Version = valueGroup
	return coordinator.Record{Key: groupKey(id), Value: encoded(v.AppendTo(nil))}
}

func offsetTombstone(group string, at offsetKey) coordinator.Record {
	k := kmsg.NewOffsetCommitKey()
	k.Version, k.Group, k.Topic, k.Partition = keyOffset, group, at.topic, at.partition
	const fixedSize = 10
	return coordinator.Record{Key: k.AppendTo(make([]byte, 0, fixedSize+len(group)+len(at.topic)))}
}

func offsetRecord(group string, at offsetKey, o *offset) coordinator.Record {
	r := offsetTombstone(group, at)
	v := kmsg.NewOffsetCommitValue()
	v.Version, v.Offset, v.LeaderEpoch, v.Metadata, v.CommitTimestamp, v.TopicID = valueOffset, o.offset, o.leaderEpoch, o.metadata, o.committedAt, o.topicID
	if o.expiresAt >= 0 {
		v.Version, v.ExpireTimestamp = valueOffsetExpires, o.expiresAt
	}
	if o.knownPartitions > 0 {
		field := kbin.AppendInt32(make([]byte, 0, knownPartitionsSize), o.knownPartitions)
		v.UnknownTags.Set(knownPartitionsTag, kbin.AppendBool(field, o.isOwn))
	}
	const fixedSize = 56 // at most
	r.Value = encoded(v.AppendTo(make([]byte, 0, fixedSize+len(o.metadata))))
	return r
}

// encoded asserts that kmsg has accepted all strings of a value. Its nil would be a tombstone.
func encoded(value []byte) []byte {
	invariant.Check(value != nil, "a string is too long for a group's record")
	return value
}

// readOffset is the offset that a record's value holds.
func readOffset(value []byte, recordOffset int64) (*offset, error) {
	v := kmsg.NewOffsetCommitValue()
	v.ExpireTimestamp, v.LeaderEpoch = -1, -1
	if err := v.ReadFrom(value); err != nil {
		return nil, err
	}
	o := &offset{offset: v.Offset, leaderEpoch: v.LeaderEpoch, metadata: v.Metadata, committedAt: v.CommitTimestamp, expiresAt: -1, topicID: v.TopicID, recordOffset: recordOffset}
	if v.Version == valueOffsetExpires {
		o.expiresAt = v.ExpireTimestamp
	}
	if v.Version < 3 {
		o.leaderEpoch = -1
	}
	if field := tagged.Find(&v.UnknownTags, knownPartitionsTag); len(field) >= knownPartitionsSize {
		r := kbin.Reader{Src: field}
		o.knownPartitions, o.isOwn = max(r.Int32(), 0), r.Bool()
	}
	return o, nil
}
