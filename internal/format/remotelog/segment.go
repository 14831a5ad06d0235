// Package remotelog has the formats of tiered storage (KIP-405): the records of the topic
// __remote_log_metadata, and the layouts of segments in an object store. It does no I/O.
package remotelog

// Partition is a partition of one incarnation of a topic.
type Partition struct {
	Topic   string
	TopicID [16]byte
	Index   int32
}

// State is the state of a remote segment. Only a segment in CopyFinished is served.
type State int8

// The states, with Kafka's numbers.
const (
	CopyStarted State = iota
	CopyFinished
	DeleteStarted
	DeleteFinished
)

// Epoch says that a segment's batches from Start on have this leader epoch.
type Epoch struct {
	Epoch int32
	Start int64
}

// Segment is Kafka's RemoteLogSegmentMetadata.
type Segment struct {
	Partition    Partition
	ID           [16]byte
	Start        int64
	End          int64 // inclusive
	Broker       int32
	MaxTimestamp int64
	EventTime    int64   // Unix ms
	Epochs       []Epoch // ascending
	Size         int32   // of the log file
	Custom       []byte  // belongs to the layout; nil: none
	State        State
	NoTxnIndex   bool // the segment has no abort marker
}
