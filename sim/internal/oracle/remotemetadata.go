package oracle

import "fmt"

// RemoteState is the state of a remote segment (KIP-405).
type RemoteState int8

// The states, with Kafka's numbers.
const (
	CopyStarted RemoteState = iota
	CopyFinished
	DeleteStarted
	DeleteFinished
)

func (s RemoteState) String() string {
	return [...]string{"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_STARTED",
		"DELETE_SEGMENT_FINISHED"}[s]
}

// MayBecome reports whether a record may move a segment to another state. Brokers ignore a record
// that may not.
func (s RemoteState) MayBecome(next RemoteState) bool {
	return next == s+1 || s == CopyStarted && next == DeleteStarted
}

// RemoteRecord is a record of __remote_log_metadata. An update has only the first group of fields.
type RemoteRecord struct {
	IsUpdate  bool
	Topic     string
	TopicID   [16]byte
	Partition int32
	ID        [16]byte
	Broker    int32
	State     RemoteState

	Start, End   int64 // End is exclusive, unlike the field of the record
	MaxTimestamp int64
	Epochs       Epochs
	Size         int64
	NoTxnIndex   bool
}

// ParseRemoteRecord decodes a value of one of the two types that brokers write.
func ParseRemoteRecord(value []byte) (r RemoteRecord, err error) {
	in := reader{rest: value}
	frame, kind, version := in.uvarint(), in.uvarint(), in.uvarint()
	if frame != 1 || kind > 1 || version != 0 {
		return r, fmt.Errorf("frame %d, type %d and version %d are unknown", frame, kind, version)
	}
	r.IsUpdate = kind == 1
	r.readID(&in)
	if r.IsUpdate {
		r.Broker = int32(in.int(4))
		in.int(8) // the event time
	} else {
		r.readSegment(&in)
	}
	in.take(max(int(in.uvarint())-1, 0)) // custom metadata
	r.State = RemoteState(in.int(1))
	empty := in.tag(0)
	r.NoTxnIndex = len(empty) == 1 && empty[0] != 0
	if in.failed || len(in.rest) > 0 || r.State < CopyStarted || r.State > DeleteFinished {
		return r, errMalformed
	}
	return r, nil
}

func (r *RemoteRecord) readID(in *reader) {
	r.Topic = string(in.take(int(in.uvarint()) - 1))
	copy(r.TopicID[:], in.take(16))
	r.Partition = int32(in.int(4))
	in.tag(0)
	copy(r.ID[:], in.take(16))
	in.tag(0)
}

func (r *RemoteRecord) readSegment(in *reader) {
	r.Start, r.End, r.Broker = in.int(8), in.int(8)+1, int32(in.int(4))
	r.MaxTimestamp = in.int(8)
	in.int(8) // the event time
	for n := in.uvarint(); n > 1 && !in.failed; n-- {
		r.Epochs = append(r.Epochs, Epoch{int32(in.int(4)), in.int(8)})
		in.tag(0)
	}
	r.Size = in.int(4)
}

// tag reads the tagged fields at the end of a structure, and returns one of them or nil.
func (r *reader) tag(wanted uint64) (value []byte) {
	for n := r.uvarint(); n > 0 && !r.failed; n-- {
		if tag, field := r.uvarint(), r.take(int(r.uvarint())); tag == wanted {
			value = field
		}
	}
	return value
}
