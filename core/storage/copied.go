package storage

import (
	"iter"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/journal"
)

// What a program needs that looks into a copy of a log directory while no broker runs there.

// The names of checkpoints in a log directory, and of the epochs' in a log's.
const (
	HighWatermarkFile = replicationFile
	LogStartFile      = logStartFile
	RecoveryPointFile = recoveryPointFile
	EpochFile         = epochFile
	CleanShutdownFile = cleanShutdownFile
	TopicIDFile       = partitionMetadataFile
)

// ParseLogDir is the partition whose log a directory named "topic-partition" holds.
func ParseLogDir(dir string) (event.Partition, bool) { return parseLogDir(dir) }

// ParseOffsets reads an offset checkpoint.
func ParseOffsets(b []byte) (map[event.Partition]int64, error) {
	entries, err := parseOffsets(b)
	offsets := make(map[event.Partition]int64, len(entries))
	for _, e := range entries {
		offsets[e.partition] = e.offset
	}
	return offsets, err
}

// ParseJournal visits the appends in a file of JournalDir, oldest first. The files' names are in
// that order too. A segment's name is relative to the log directory.
func ParseJournal(name string, content []byte, visit func(segment string, pos int64, b []byte)) {
	journal.Visit(name, content, visit)
}

// IsRewritten reports whether a start would skip a segment's journal entries, because the segment
// has other records in their place. entries are by position, and epochs is the log's checkpoint.
func IsRewritten(content []byte, entries iter.Seq2[int64, []byte], epochs []EpochEntry) (yes bool) {
	readEpochs := func(done func([]EpochEntry)) { done(epochs) }
	isRewritten(journal.InMemory(content, entries), readEpochs, func(is bool, _ error) { yes = is })
	return yes
}

// ParseEpochs reads leader-epoch-checkpoint.
func ParseEpochs(b []byte) ([]EpochEntry, error) { return parseEpochs(b) }

// ParseTopicID reads partition.metadata.
func ParseTopicID(b []byte) ([16]byte, error) { return parsePartitionMetadata(b) }
