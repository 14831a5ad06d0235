package remotelog

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kbin"
)

// RecordType is the type of a record of __remote_log_metadata.
type RecordType uint8

// The types, with Kafka's numbers. Brokers write only the first two.
const (
	SegmentRecord RecordType = iota
	UpdateRecord
	PartitionDeleteRecord
	SnapshotRecord
)

// Record is a record of __remote_log_metadata. An UpdateRecord has only these fields of Segment:
// Partition, ID, Broker, EventTime, Custom and State.
type Record struct {
	Type    RecordType
	Segment Segment
}

const (
	frameVersion  = 1
	recordVersion = 0
	noTxnIndexTag = 0
	epochSize     = 4 + 8 + 1 // epoch, offset, number of tagged fields
)

// Marshal returns the value of a SegmentRecord or an UpdateRecord. Its key is null.
func (r *Record) Marshal() []byte {
	if r.Type != SegmentRecord && r.Type != UpdateRecord {
		panic(fmt.Sprintf("remotelog: brokers do not write records of type %d", r.Type))
	}
	s, whole := &r.Segment, r.Type == SegmentRecord
	b := appendSegmentID([]byte{frameVersion, byte(r.Type), recordVersion}, s)
	if whole {
		b = kbin.AppendInt64(kbin.AppendInt64(b, s.Start), s.End)
	}
	b = kbin.AppendInt32(b, s.Broker)
	if whole {
		b = kbin.AppendInt64(b, s.MaxTimestamp)
	}
	b = kbin.AppendInt64(b, s.EventTime)
	if whole {
		b = kbin.AppendInt32(appendEpochs(b, s.Epochs), s.Size)
	}
	b = kbin.AppendCompactNullableBytes(b, s.Custom)
	b = kbin.AppendInt8(b, int8(s.State))
	if whole && s.NoTxnIndex {
		return appendOneTag(b, noTxnIndexTag, []byte{1})
	}
	return append(b, noTags)
}

func appendSegmentID(b []byte, s *Segment) []byte {
	b = kstring.AppendCompact(b, s.Partition.Topic)
	b = kbin.AppendUuid(b, s.Partition.TopicID)
	b = append(kbin.AppendInt32(b, s.Partition.Index), noTags)
	return append(kbin.AppendUuid(b, s.ID), noTags)
}

func appendEpochs(b []byte, epochs []Epoch) []byte {
	b = kbin.AppendCompactArrayLen(b, len(epochs))
	for _, e := range epochs {
		b = append(kbin.AppendInt64(kbin.AppendInt32(b, e.Epoch), e.Start), noTags)
	}
	return b
}

// ParseRecord reads a value. Of the types that brokers do not write it returns only the Type. The
// result does not refer to value. The error wraps ErrUnsupported if Kafka 4.4 does not know the
// record's type or version, and ErrCorrupt otherwise.
//
// A SegmentRecord has 0 <= Start <= End and at least one epoch. Its epochs ascend strictly, and
// their offsets lie within the segment and do not descend.
func ParseRecord(value []byte) (Record, error) {
	in := newReader(value)
	frame, kind, version := in.Uvarint(), in.Uvarint(), in.Uvarint()
	switch {
	case !in.Ok():
		return Record{}, fmt.Errorf("%w: a metadata record of %d bytes has no header",
			ErrCorrupt, len(value))
	case frame != frameVersion || kind > uint32(SnapshotRecord) || version != recordVersion:
		return Record{}, fmt.Errorf("%w: metadata record with frame version %d, type %d, version %d",
			ErrUnsupported, frame, kind, version)
	case kind > uint32(UpdateRecord):
		return Record{Type: RecordType(kind)}, nil
	}
	r := Record{Type: RecordType(kind)}
	r.read(in)
	if !in.finished() {
		return Record{}, fmt.Errorf("%w: the %d bytes are not a metadata record of type %d",
			ErrCorrupt, len(value), kind)
	}
	if err := r.validate(); err != nil {
		return Record{}, fmt.Errorf("%w: metadata of %s: %w", ErrCorrupt, FormatID(r.Segment.ID), err)
	}
	return r, nil
}

func (r *Record) read(in *reader) {
	s, whole := &r.Segment, r.Type == SegmentRecord
	s.Partition = Partition{Topic: in.compactString(), TopicID: in.uuid(), Index: in.Int32()}
	in.tags(nil)
	s.ID = in.uuid()
	in.tags(nil)
	if whole {
		s.Start, s.End = in.Int64(), in.Int64()
	}
	s.Broker = in.Int32()
	if whole {
		s.MaxTimestamp = in.Int64()
	}
	s.EventTime = in.Int64()
	if whole {
		s.Epochs, s.Size = readEpochs(in), in.Int32()
	}
	s.Custom = bytes.Clone(in.compactBytes())
	s.State = State(in.Int8())
	in.tags(func(tag uint32, value []byte) {
		if whole && tag == noTxnIndexTag {
			in.require(len(value) == 1)
			s.NoTxnIndex = len(value) == 1 && value[0] != 0
		}
	})
}

// readEpochs sorts the epochs, because Kafka reads them into a sorted map.
func readEpochs(in *reader) []Epoch {
	epochs := make([]Epoch, in.count(in.Uvarint()-1, epochSize))
	for i := range epochs {
		epochs[i] = Epoch{Epoch: in.Int32(), Start: in.Int64()}
		in.tags(nil)
	}
	slices.SortStableFunc(epochs, func(a, b Epoch) int { return cmp.Compare(a.Epoch, b.Epoch) })
	return epochs
}

func (r *Record) validate() error {
	s := &r.Segment
	switch {
	case s.Partition.Topic == "" || s.Partition.Index < 0:
		return fmt.Errorf("partition %d of topic %.249q", s.Partition.Index, s.Partition.Topic)
	case s.State < CopyStarted || s.State > DeleteFinished:
		return fmt.Errorf("state %d is not between 0 and %d", s.State, DeleteFinished)
	case r.Type == UpdateRecord:
		return nil
	case s.Start < 0 || s.End < s.Start || s.End == math.MaxInt64:
		return fmt.Errorf("start offset %d and end offset %d", s.Start, s.End)
	case s.Size < 0:
		return fmt.Errorf("size %d is negative", s.Size)
	case len(s.Epochs) == 0:
		return fmt.Errorf("offsets %d to %d have no leader epoch", s.Start, s.End)
	}
	previous := Epoch{Epoch: -1, Start: s.Start}
	for _, e := range s.Epochs {
		if e.Epoch <= previous.Epoch || e.Start < previous.Start || e.Start > s.End {
			return fmt.Errorf("leader epoch %d at offset %d, want an epoch above %d at %d to %d",
				e.Epoch, e.Start, previous.Epoch, previous.Start, s.End)
		}
		previous = e
	}
	return nil
}
