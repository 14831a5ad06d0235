package storage

import (
	"fmt"

	"github.com/lockstep/lockstep/core/record"
)

// SegmentCheck validates the batches of one segment, in order. It touches no log, so it may run off
// the loop.
//
// The CRC covers neither the base offset nor the leader epoch of a batch. The check compares them
// with the neighbours and with the log's epochs. Compaction leaves gaps, so only its successor can
// show that a batch after a gap is misplaced. An offset that stays within a gap goes unnoticed.
type SegmentCheck struct {
	end    int64
	epochs epochCache
	// identity is for the callers that know the positions of the batches.
	identity identity

	// Of the last batch that was added.
	next       int64
	epoch      int32
	followsGap bool
	// foreign counts the batches in a row that have this epoch although the log's epochs differ.
	// Old versions of Kafka wrote such runs, but a flipped bit changes only one batch.
	foreign int
	// rejectsRuns: such a run may also be from before a truncation. See inspection.hasOtherBatches.
	rejectsRuns bool

	allowsLater bool // see AllowLaterEpochs
	isLater     bool // the last batch has such an epoch, and no successor has contradicted it

	blamesLast bool // the error may be the fault of the last batch that was added
}

// overlapError is about a batch that passes the end of its segment.
type overlapError struct {
	error
	continues bool // it begins where its predecessor ends, so its offset is not corrupt
}

func (e overlapError) Unwrap() error { return e.error }

// NewSegmentCheck checks batches within the offsets [base, end). epochs may be empty.
func NewSegmentCheck(base, end int64, epochs []EpochEntry) *SegmentCheck {
	return &SegmentCheck{next: base, end: end, epochs: epochCache{epochs}}
}

// AllowLaterEpochs accepts rising epochs after the last known one. It is for the last segment of a
// log that is open or has crashed, if the epochs come from its checkpoint.
func (c *SegmentCheck) AllowLaterEpochs() { c.allowsLater = true }

// Add validates the next batch. The error wraps ErrCorrupt.
func (c *SegmentCheck) Add(b record.Batch) error {
	if !b.CheckCRC() {
		return fmt.Errorf("%w: wrong CRC in the batch after offset %d", ErrCorrupt, c.next-1)
	}
	return c.addHeader(b)
}

// addHeader is Add for a batch whose CRC is right.
func (c *SegmentCheck) addHeader(b record.Batch) error {
	base, epoch := b.BaseOffset(), b.LeaderEpoch()
	known := c.epochs.epochAt(b.LastOffset())
	isForeign := contradicts(epoch, known)
	c.isLater = c.isLater && epoch >= c.epoch
	if !isForeign || epoch != c.epoch || c.rejectsRuns {
		if err := c.End(); err != nil {
			return err
		}
		c.foreign = 0
	}
	switch {
	case base < c.next:
		c.blamesLast = c.followsGap
		return fmt.Errorf("%w: a batch at offset %d follows offset %d", ErrCorrupt, base, c.next-1)
	case b.LastOffsetDelta() < 0 || int64(b.LastOffsetDelta()) >= c.end-base:
		return overlapError{fmt.Errorf(
			"%w: a batch at offset %d exceeds its segment, which ends at %d",
			ErrCorrupt, base, c.end), base == c.next}
	case isForeign:
		c.foreign++
	}
	c.isLater = c.allowsLater && known == c.epochs.latest().Epoch && epoch > max(known, c.epoch)
	c.next, c.epoch, c.followsGap = b.NextOffset(), epoch, base > c.next
	return nil
}

// mayBeOddRun reports whether the check has rejected a batch only because of rejectsRuns.
func (c *SegmentCheck) mayBeOddRun(b record.Batch) bool {
	return c.rejectsRuns && c.foreign == 1 && b.LeaderEpoch() == c.epoch &&
		contradicts(c.epoch, c.epochs.epochAt(b.LastOffset()))
}

// contradicts compares a batch's leader epoch with the epoch that the log has for its offset.
func contradicts(epoch, known int32) bool { return epoch != -1 && known >= 0 && epoch != known }

// End validates the last batch of the segment, which has no successor to confirm it.
func (c *SegmentCheck) End() error {
	if c.foreign != 1 || c.isLater {
		return nil
	}
	c.blamesLast = true
	return fmt.Errorf("%w: the batch that ends at offset %d has leader epoch %d instead of %d",
		ErrCorrupt, c.next-1, c.epoch, c.epochs.epochAt(c.next-1))
}
