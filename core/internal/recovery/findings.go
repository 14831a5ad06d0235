// Package recovery decides what a start does with a log. It is pure: core/storage reads the
// Findings, Decide returns a Plan, and only then does core/storage write.
//
// The findings come in two rounds, because the first one determines which segments are walked:
//
//  1. the names, the small files and, after a clean shutdown, the last batches. Survey turns them
//     into a Scope;
//  2. the runs of each segment in that scope.
//
// Every decision is a row of the table in cases.go.
package recovery

import "math"

// Offset counts records.
type Offset int64

// Position is the place of a byte in a file.
type Position int64

// Size counts bytes.
type Size int64

// Never is an offset after all others.
const Never Offset = math.MaxInt64

// Findings is what a start has read of a log.
type Findings struct {
	IsNew       bool // the directory is empty
	IsMetadata  bool // the log has no repair, and its snapshot has the epochs before its batches
	MayBeTiered bool // its epochs also cover remote segments

	Listing  Listing
	WasMixed bool // a mark says that an earlier start had Plan.IsMixed
	HasGap   bool // it says that the log has copied a gap of one bit
	// HasReturned says that Segments lacks those which Returned has named.
	HasReturned bool

	Marks        Marks
	Segments     []Segment // that the directory or the manifest has, in order
	Snapshots    []Offset  // of the producer snapshots, in order
	ReindexMarks []Offset  // from each on, the transaction indexes may be wrong

	Checkpoint Epochs // of leader-epoch-checkpoint; nil: it is missing or corrupt
	Manifest   Epochs // the epochs that start before ManifestEnd
	// ManifestEnd is the base of the manifest's last segment.
	ManifestEnd Offset
	// BeginsWithoutEpoch says that the first batch has no leader epoch, as in the message formats 0
	// and 1. It is read only if Scope.NeedsFirstBatch.
	BeginsWithoutEpoch bool

	// Tail is read only if the findings without it leave the shutdown trusted.
	Tail *Tail

	// The simulator sets these to reach the slow paths without a fault.
	IgnoresShutdown, IgnoresEpochs, IgnoresRecoveryPoint bool
}

// Listing is what the manifest says about the segments that it lacks.
type Listing uint8

// The kinds of a Listing.
const (
	Inherited Listing = iota // the log's last writer keeps no manifest
	Unwritten                // the log has not written one yet, or has withdrawn it
	Lost                     // the log directory requires one, and it is missing or corrupt
	Outdated                 // the log directory requires a later one, so this one is ignored
	Partial                  // the log was removing segments, or release 1.5.0 has written it
	Complete                 // the log had no other segment, except for new ones at its end
)

// Marks is what the files of the log directory say about the log. Each offset may be outdated.
type Marks struct {
	IsClean  bool // the directory has the mark of a clean shutdown
	IsListed bool // that shutdown has recorded the checksums of this log

	RecoveryPoint Offset // all below is fsynced. It may lie within a batch
	LogStart      Offset
	HighWatermark Offset // a batch ends there
	Cleaned       Offset // all below is compacted, and therefore fsynced
}

// Segment is the findings about one segment.
type Segment struct {
	Base Offset
	Size Size // the manifest's if IsDescribed, else the file's

	IsListed    bool // the manifest has it
	IsShort     bool // the file has fewer bytes than its description
	IsOther     bool // it has more bytes, or ends with another batch
	IsDescribed bool // the manifest has it as closed and fsynced
	IsMissing   bool // only the manifest has it
	LacksIndex  bool // the offset index or the time index has no file

	HasBadIndex    bool // one of these is missing or corrupt; read only if it is not walked
	HasBadTxnIndex bool // likewise the transaction index

	Runs []Run // of the whole file, if it is walked
}

// Kind is what a part of a file holds.
type Kind uint8

// The kinds of a Run.
const (
	Valid   Kind = iota // batches of one leader epoch
	Corrupt             // bytes that no crash explains
	Torn                // bytes that look like an interrupted write
)

// Run is a part of a segment file. The runs of a file follow each other without a gap.
type Run struct {
	Kind     Kind
	Pos, End Position
	From, To Offset // of an invalid run: all offsets between the valid batches around it
	Records  int64  // in its valid batches
	// Of a valid run's last batch: its base offset, and the end of its predecessor in the run or 0.
	LastBase, BeforeLast Offset
	EndsLegacy           bool // that batch has the message format 0 or 1
	// IsForeign says that the run is a whole file, and another one than the manifest has.
	IsForeign bool
	// Overlaps says that the run begins with a batch whose only flaw is that it passes the base of
	// the next segment.
	Overlaps bool

	// The other fields are from the run's first header, which may be wrong in an invalid run.
	HasHeader bool
	Epoch     int32
	IsShort   bool // the file ends within that batch
}

// Tail is the end of the last segment, read from its last index entry on.
type Tail struct {
	End        Offset // after the last valid batch
	IsValid    bool   // the segment has shown no invalid bytes
	FollowsGap bool   // no predecessor confirms the last batch's offset
	HasChanged bool   // the shutdown has recorded another checksum
}

// End is an offset at which the log ended, with the evidence for it.
type End struct {
	Offset Offset
	Proof  Proof
}

// lastSnapshot is the offset of the last producer snapshot, or 0. A log writes a snapshot only
// after an fsync of the batches below it.
func (f *Findings) lastSnapshot() Offset {
	if n := len(f.Snapshots); n > 0 {
		return f.Snapshots[n-1]
	}
	return 0
}
