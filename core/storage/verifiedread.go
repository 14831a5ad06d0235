package storage

import (
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/network"
)

const (
	// verifyingBytes is what all verified reads for consumers may return at a time, if the broker
	// has no memory budget.
	verifyingBytes = 64 << 20
	// smallVerifiedRead is what a read gets when the others have taken all of that.
	smallVerifiedRead = 32 << 10
)

// reserve shortens a verified read to the memory that the others have left, until it is done.
func (c *coldRead) reserve() {
	m, done := c.log.recent.all, c.done
	limit := int64(m.buggify.Threshold("storage/verifying-bytes", verifyingBytes))
	small := int64(m.buggify.Threshold("storage/verifying-bytes", smallVerifiedRead))
	if m.maxPinned > 0 {
		limit = min(limit, m.maxPinned/2)
	}
	granted := min(int64(c.r.MaxBytes), max(limit-m.verifying, small))
	c.r.MaxBytes, m.verifying = int(granted), m.verifying+granted
	c.done = func(s Slice, err error) {
		m.verifying -= granted
		done(s, err)
	}
}

// verify completes a cold read that verifyRegion cannot. It validates each batch up to the one
// after its result, and returns the bytes that it has validated instead of a region of the file.
//
// It begins with a batch before the offset. Only that batch can show that the first one of the
// result has a base offset that is too low, and would be skipped.
func (c *coldRead) verify() { c.verifyFrom(c.seg.index.lookup(c.r.Offset - 1 - c.seg.base)) }

func (c *coldRead) verifyFrom(indexed int64) {
	l, g, r := c.log, c.seg, &c.r
	if err := l.corruption.avoid(r); err != nil { // an inspection may have ended during this read
		c.finish(Slice{}, err)
		return
	}
	pos, end := g.validAround(r.Offset, indexed, l.writtenSize(g))
	var batches []byte
	start, isMisled := end, false
	beforeGap, expected := scanResult{pos: end}, g.base
	visit := func(b record.Batch, at int64) bool {
		if (at > pos || at == 0) && at < beforeGap.pos && expected < b.BaseOffset() {
			if h := b.Header(); !allowsGap(&h, expected, l.compactedBelow()) {
				beforeGap = scanResult{pos: at, next: expected}
			}
		}
		expected = b.NextOffset()
		if b.NextOffset() <= r.Offset {
			return true
		}
		if len(batches) == 0 && start < at {
			return false // the batch before this one was only checked
		}
		if isMisled = at == indexed && at > 0; isMisled {
			return false // the index entry or this batch has a wrong offset
		}
		fits := len(batches)+len(b) <= r.MaxBytes || len(batches) == 0 && r.MinOneBatch
		if len(batches) == 0 {
			start, c.first = at, b.BaseOffset()
		}
		if b.NextOffset() > r.UpTo || !fits {
			// Only the next batch can show whether a raised offset hides the first one.
			return len(batches) == 0 && beforeGap.pos == at
		}
		if batches == nil {
			batches = make([]byte, 0, min(int64(max(r.MaxBytes, len(b))), end-at))
		}
		batches = append(batches, b...)
		return true
	}
	chunk := min(scanChunk, int64(r.MaxBytes)+readWindow)
	l.scanChecked(checkedScan{c.file, l.checkOf(g, g.base), pos, end, chunk, visit},
		func(found scanResult) {
			if c.ended(nil) {
				return
			}
			if isMisled {
				l.inspector.suspect(g)
				c.verifyFrom(0)
				return
			}
			if isCorruption(found.err) && beforeGap.pos < found.pos { // the inspection decides
				found.pos, found.next = beforeGap.pos, beforeGap.next
			}
			c.pos = min(found.pos, start+int64(len(batches)))
			c.onVerified(batches[:max(c.pos-start, 0)], found)
		})
}

func (c *coldRead) onVerified(batches []byte, found scanResult) {
	switch {
	case len(batches) > 0:
		if found.err != nil {
			c.log.inspector.suspect(c.seg)
		}
		c.finish(Slice{
			Chunks: []network.Chunk{partOf(batches, batches)}, Len: len(batches),
			FirstOffset: c.first, NextOffset: found.next, UpperBound: found.next,
		}, nil)
	case found.err != nil:
		c.ended(found.err)
	case !c.goOn():
		c.finish(Slice{FirstOffset: c.r.Offset, NextOffset: c.r.Offset, UpperBound: c.r.Offset}, nil)
	}
}
