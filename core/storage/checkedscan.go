package storage

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// checkedScan is a batchScan that validates each batch with a SegmentCheck.
type checkedScan struct {
	file     disk.File
	check    *SegmentCheck
	pos, end int64
	chunk    int64 // bytes to read at a time; 0: scanChunk
	// visit gets each valid batch, but its successor may still discredit it: only the batches below
	// scanResult.pos count. If visit returns false, the scan ends before that batch.
	visit func(b record.Batch, pos int64) bool
}

// scanResult says how far a checkedScan has found valid batches.
type scanResult struct {
	pos  int64 // the position after the last valid batch
	next int64 // the offset after it
	err  error // why there is no valid batch at pos; nil if the scan ended for another reason
}

// isCorruption reports whether an error concerns the bytes of one file and not the whole disk.
func isCorruption(err error) bool {
	return errors.Is(err, ErrCorrupt) || errors.Is(err, disk.ErrIO) && !isDeviceFailure(err)
}

// checkOf returns a check for the written batches of a segment, from the offset next on.
func (l *Log) checkOf(g *segment, next int64) *SegmentCheck {
	end := min(l.endOf(g), l.fetchable)
	if g.cuts > 0 {
		end = math.MaxInt64 // the file still has the truncated batches
	}
	c := NewSegmentCheck(next, end, l.Epochs())
	c.identity, c.rejectsRuns = g.identity(), g.mayHaveOutdatedRuns()
	return c
}

// largestBatch bounds the memory that a corrupt length field can claim. A topic may have accepted
// larger batches earlier than it does now.
func (l *Log) largestBatch() int { return max(int(l.config.MaxMessageBytes), 128<<20) }

// scanChecked runs a checkedScan. done may run before it returns.
func (l *Log) scanChecked(c checkedScan, done func(scanResult)) {
	valid := scanResult{pos: c.pos, next: c.check.next}
	beforeLast, isStopped := valid, false
	var invalid error
	s := batchScan{
		env: l.env, file: c.file, pos: c.pos, end: c.end,
		chunk: c.chunk, largest: l.largestBatch(),
	}
	s.visit = func(b record.Batch, pos int64) bool {
		if c.check.identity.rejects(b.CRC(), pos) {
			invalid = errForeign
			return false
		}
		if invalid = c.check.addHeader(b); invalid != nil {
			return false
		}
		if isStopped = !c.visit(b, pos); isStopped {
			return false
		}
		beforeLast, valid = valid, scanResult{pos: pos + int64(len(b)), next: b.NextOffset()}
		return true
	}
	s.done = func(pos int64, err error) {
		if invalid == nil && !isStopped {
			if err == nil && pos < c.end {
				err = fmt.Errorf("%w: wrong CRC, size or version in the batch after offset %d",
					ErrCorrupt, valid.next-1)
			}
			invalid = c.check.End()
		}
		if c.check.blamesLast {
			valid = beforeLast
		}
		valid.err = cmp.Or(err, invalid)
		done(valid)
	}
	s.start()
}
