package storage

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// skimmedKey is the longest key that the cleaner hashes as it is. record.Skim shortens longer ones.
const skimmedKey = 4 << 10

// skipped is the first batch of a log that the cleaner has left as it is, for lack of memory. An
// earlier release, or a leader with a larger budget, has accepted that batch.
//
// It may have any key, so no replica may remove a later tombstone. The log therefore reports and
// checkpoints that it is compacted only up to there, and a restart tries again.
type skipped struct {
	is     bool
	offset int64
	last   int64 // the offset of the last such batch
}

func (s *skipped) add(offset int64) { *s = skipped{true, s.bound(offset), max(s.last, offset)} }

// dropBelow forgets the batches that have left the log.
func (s *skipped) dropBelow(start int64) {
	s.is, s.offset = s.is && s.last >= start, max(s.offset, start)
}

// bound returns the lower of offset and the skipped batch's.
func (s skipped) bound(offset int64) int64 {
	if s.is {
		return min(offset, s.offset)
	}
	return offset
}

// oversized is the first batch that a job finds to exceed the node's memory for decompression.
type oversized struct {
	offset int64
	note   string // "": none
}

func (o *oversized) set(b record.Batch, format string, args ...any) {
	if o.note == "" {
		*o = oversized{b.BaseOffset(), fmt.Sprintf(format, args...)}
	}
}

// noteExcess notes a batch that scratch has read, if a producer could not have written it here.
func (o *oversized) noteExcess(b record.Batch, scratch *record.Scratch) {
	if window, limit := scratch.Excess(); window > 0 {
		o.set(b, "its %v window needs %d bytes, and the limit for producers is %d. The cleaner "+
			"compacts it outside the share for decompression", b.Codec(), window, limit)
	}
}

func lacksMemory(err error) bool { return errors.Is(err, record.ErrMemory) }

func (l *Log) report(o oversized) {
	if o.note != "" {
		l.env.Event.Emit(&event.Event{
			Kind: event.BatchOversized, Partition: l.partition, TopicID: l.topicID, Peer: -1,
			Epoch: -1, Offset: o.offset, Note: o.note,
		})
	}
}
