package group

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Eviction computes the records that empty the classic, consumer and streams groups of a partition
// of __consumer_offsets, without a coordinator. It has their live records, by group and key.
type Eviction map[string]map[string][]byte

// Replay takes the next record of the log.
func (e Eviction) Replay(key, value []byte) {
	kind := keyKind(key)
	isOfGroup := kind == keyGroup || kind == keyConsumerGroup || kind == keyStreamsGroup
	if !isOfGroup && !slices.Contains(keysOfMembers(), kind) {
		return
	}
	r := kbin.Reader{Src: key[2:]}
	id := r.String()
	if value == nil {
		if delete(e[id], string(key)); len(e[id]) == 0 {
			delete(e, id)
		}
		return
	}
	if e[id] == nil {
		e[id] = map[string][]byte{}
	}
	e[id][string(key)] = slices.Clone(value)
}

// keysOfMembers are in the order in which Kafka's coordinator accepts their tombstones.
func keysOfMembers() []int16 {
	return []int16{
		keyCurrentAssignment, keyTargetAssignmentMember, keyMemberMetadata, keyRegularExpression,
		keyStreamsCurrent, keyStreamsTargetMember, keyStreamsMember,
	}
}

// Batches returns the records for each group that has members. They add step to its epoch, and make
// it empty since unixMs, which must be their timestamp. Compaction does not change the result.
func (e Eviction) Batches(step int32, unixMs int64) (batches [][]coordinator.Record) {
	for _, id := range sortedKeys(e) {
		records := append(e.ofClassic(id, step, unixMs), e.ofModern(id, step)...)
		if records != nil {
			batches = append(batches, records)
		}
	}
	return batches
}

func (e Eviction) ofClassic(id string, step int32, unixMs int64) []coordinator.Record {
	v := kmsg.NewGroupMetadataValue()
	if v.ReadFrom(e[id][string(groupKey(id))]) != nil || len(v.Members) == 0 {
		return nil
	}
	v.Members, v.Leader, v.Protocol = nil, nil, nil
	v.Generation, v.CurrentStateTimestamp = v.Generation+step, unixMs
	return []coordinator.Record{groupRecord(id, &v)}
}

func (e Eviction) ofModern(id string, step int32) (records []coordinator.Record) {
	keys := sortedKeys(e[id])
	for _, kind := range keysOfMembers() {
		for _, key := range keys {
			if keyKind([]byte(key)) == kind {
				records = append(records, tombstone([]byte(key)))
			}
		}
	}
	for _, kinds := range []recordKeys{
		{group: keyConsumerGroup, targetMetadata: keyTargetAssignmentMetadata},
		{group: keyStreamsGroup, targetMetadata: keyStreamsTargetMetadata},
	} {
		key := consumerKey(kinds.group, id)
		value := slices.Clone(e[id][string(key)]) // a version, the epoch, and fields that stay
		if records == nil || len(value) < 6 {
			continue
		}
		epoch := int32(binary.BigEndian.Uint32(value[2:])) + step
		binary.BigEndian.PutUint32(value[2:], uint32(epoch))
		records = append(records, coordinator.Record{Key: key, Value: value}, coordinator.Record{
			Key:   consumerKey(kinds.targetMetadata, id),
			Value: append(kbin.AppendInt32(newValue(), epoch), noTags),
		})
	}
	return records
}
