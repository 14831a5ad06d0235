package sharestate

import (
	"encoding/binary"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kbin"
)

// The kinds of records in __share_group_state.
const (
	keySnapshot = 0 // all that is known of a key
	keyUpdate   = 1 // what has changed since its snapshot
)

func recordKey(kind int16, k Key) []byte {
	b := kstring.Append(kbin.AppendInt16(nil, kind), k.Group)
	return kbin.AppendInt32(append(b, k.Topic[:]...), k.Partition)
}

// readKey is false for a key of a later version.
func readKey(b []byte) (kind int16, k Key, ok bool) {
	if len(b) < 2 {
		return 0, k, false
	}
	kind = int16(binary.BigEndian.Uint16(b))
	r := kbin.Reader{Src: b[2:]}
	k = Key{Group: r.String(), Topic: r.Uuid(), Partition: r.Int32()}
	return kind, k, r.Ok() && (kind == keySnapshot || kind == keyUpdate)
}

func snapshotRecord(k Key, s *State) coordinator.Record {
	v := kbin.AppendInt32(kbin.AppendInt32([]byte{0, 0}, s.SnapshotEpoch), s.StateEpoch)
	v = kbin.AppendInt64(kbin.AppendInt32(v, s.LeaderEpoch), s.Start)
	v = kbin.AppendInt64(kbin.AppendInt64(v, s.created), s.written)
	return coordinator.Record{Key: recordKey(keySnapshot, k), Value: appendTail(v, s.Batches, s.Complete)}
}

func updateRecord(k Key, s *State, batches []Batch) coordinator.Record {
	v := kbin.AppendInt32(kbin.AppendInt32([]byte{0, 0}, s.SnapshotEpoch), s.LeaderEpoch)
	v = appendTail(kbin.AppendInt64(v, s.Start), batches, s.Complete)
	return coordinator.Record{Key: recordKey(keyUpdate, k), Value: v}
}

func tombstone(k Key) coordinator.Record {
	return coordinator.Record{Key: recordKey(keySnapshot, k)}
}

// appendTail ends a value: the batches, and the count of completed deliveries, which is tagged
// field 0 with the default -1.
func appendTail(v []byte, batches []Batch, complete int32) []byte {
	v = kbin.AppendCompactArrayLen(v, len(batches))
	for _, b := range batches {
		v = kbin.AppendInt64(kbin.AppendInt64(v, b.First), b.Last)
		v = append(kbin.AppendInt16(kbin.AppendInt8(v, int8(b.Delivery)), b.Count), 0)
	}
	if complete == -1 {
		return append(v, 0)
	}
	return kbin.AppendInt32(append(v, 1, 0, 4), complete)
}

func readSnapshot(value []byte) (*State, bool) {
	r := kbin.Reader{Src: value}
	if r.Int16() != 0 {
		return nil, false
	}
	s := &State{SnapshotEpoch: r.Int32(), StateEpoch: r.Int32(), LeaderEpoch: r.Int32(), Start: r.Int64()}
	s.created, s.written = r.Int64(), r.Int64()
	s.Batches, s.Complete = readTail(&r)
	return s, r.Ok()
}

// readUpdate reads a change. What it has no field for is as in w.
func readUpdate(value []byte, stateEpoch int32) (*Write, bool) {
	r := kbin.Reader{Src: value}
	if r.Int16() != 0 {
		return nil, false
	}
	r.Int32() // the snapshot's epoch
	w := &Write{StateEpoch: stateEpoch, LeaderEpoch: r.Int32(), Start: r.Int64()}
	w.Batches, w.Complete = readTail(&r)
	return w, r.Ok()
}

func readTail(r *kbin.Reader) (batches []Batch, complete int32) {
	for n := r.CompactArrayLen(); n > 0 && r.Ok(); n-- {
		b := Batch{First: r.Int64(), Last: r.Int64(), Delivery: Delivery(r.Int8()), Count: r.Int16()}
		skipTags(r, nil)
		batches = append(batches, b)
	}
	complete = -1
	skipTags(r, func(f *kbin.Reader) { complete = f.Int32() })
	return batches, complete
}

// skipTags passes over tagged fields, and has first read field 0.
func skipTags(r *kbin.Reader, first func(*kbin.Reader)) {
	for n := r.Uvarint(); n > 0 && r.Ok(); n-- {
		tag, size := r.Uvarint(), r.Uvarint()
		field := kbin.Reader{Src: r.Span(int(size))}
		if tag == 0 && first != nil && r.Ok() {
			first(&field)
		}
	}
}
