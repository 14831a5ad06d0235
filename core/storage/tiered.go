package storage

import "github.com/lockstep/lockstep/disk"

// A tiered log has only its tail on disk. The records from the log start to the local start are in
// the remote store. The log keeps their leader epochs, and a read of them is OFFSET_OUT_OF_RANGE.
//
// Invariant: logStart <= LocalStartOffset <= highWatermark.

// LocalStartOffset is the first offset that may be read from disk. Without tiered storage it is the
// log start offset.
func (l *Log) LocalStartOffset() int64 { return l.logStart }

// SetCopiedUpTo says that the remote store durably has the log's records below offset, as far as
// they are on disk. Local retention deletes only segments below it. It may move either way, and
// a truncation lowers it.
func (l *Log) SetCopiedUpTo(offset int64) { panic("storage") }

// SegmentInfo describes a local segment.
type SegmentInfo struct {
	Base, End int64 // End is exclusive; of the active segment it is the log end offset
	Size      int64 // bytes that the segment certainly has
	NewestMs  int64 // its largest timestamp, or when it was created if its records have none
	// Settled says that the segment takes no more batches, and that its files are complete.
	Settled bool
}

// Segments describes the local segments that end after the log start, oldest first.
func (l *Log) Segments() []SegmentInfo { panic("storage") }

// ExportedSegment is what the remote store gets of a segment. The files have Kafka's formats.
type ExportedSegment struct {
	Base, End    int64
	MaxTimestamp int64        // as SegmentInfo.NewestMs
	Log          disk.Region  // the caller closes its File
	Epochs       []EpochEntry // of the segment's offsets; the first starts at Base

	OffsetIndex, TimeIndex, TxnIndex []byte
	ProducerSnapshot                 []byte // at End
	EpochCheckpoint                  []byte // all epochs that the log knows below End
}

// Export prepares the copy of a settled segment below the last stable offset. It derives the
// producer snapshot from the log if no valid file has it. The error is ErrTruncated if the segment
// has left the log or changed meanwhile. done may run before Export returns.
func (l *Log) Export(base int64, done func(*ExportedSegment, error)) { panic("storage") }

// RemoteState is the state of a log at the end of a remote segment.
type RemoteState struct {
	LogStart, End    int64 // End is exclusive
	ProducerSnapshot []byte
	EpochCheckpoint  []byte
}

// StartAfterRemote empties a tiered log, which continues at s.End with the producers and epochs of
// s. If a file of s does not parse, it returns an error that wraps ErrCorrupt and changes nothing.
// Otherwise all offsets move at once, and done runs when the files have followed, durably.
func (l *Log) StartAfterRemote(s RemoteState, done func(error)) error { panic("storage") }

// SaveLogStart calls done when the current log start offset is durable.
func (l *Log) SaveLogStart(done func(error)) { panic("storage") }
