package storage

import (
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
)

// verifyRegion completes a cold read with ReadRequest.Verify whose batches the headers and the index
// have located. It reads them once, with the header of their successor, and validates them off the
// loop. It only accepts or rejects the whole region: verify finds out which batch is to blame.
//
// The first batch must begin at the requested offset. Else its predecessor has to confirm it.
func (c *coldRead) verifyRegion() {
	l := c.log
	size := int(c.end - c.start)
	if c.start < 0 || size == 0 || c.first != c.r.Offset || c.seg.cuts > 0 ||
		size > max(c.r.MaxBytes, l.largestBatch()) {
		c.verify()
		return
	}
	frame := l.recent.all.takeBuffer(int(min(c.end+record.HeaderSize, c.size) - c.start))
	check, next, isValid := l.checkOf(c.seg, c.first), int64(0), false
	validate := func() { next, isValid = check.region(frame.Bytes[:size], frame.Bytes[size:]) }
	// After a read that fails, verify meets the error again, or ends before it.
	c.readAndCheck(frame.Bytes, validate, func() {
		if !isValid || next > c.r.UpTo || c.isOvertaken() {
			frame.Release()
			if !c.ended(nil) {
				c.verify()
			}
			return
		}
		c.finish(Slice{
			Chunks: []network.Chunk{partOf(frame.Bytes, frame.Bytes[:size])}, Len: size,
			FirstOffset: c.first, NextOffset: next, UpperBound: next,
			frames: []*network.Frame{frame},
		}, nil)
	})
}

// readAndCheck reads from the first batch on. If that fills p, check runs off the loop before done.
func (c *coldRead) readAndCheck(p []byte, check, done func()) {
	if f, ok := unwrapped(c.file).(disk.CheckingReader); ok {
		f.ReadAndCheck(p, c.start, check, func(int, error) { done() })
		return
	}
	c.file.ReadAt(p, c.start, func(n int, err error) {
		if err != nil || n < len(p) {
			done()
			return
		}
		c.log.env.Loop.Offload(check, done)
	})
}

// region validates whole batches, and returns the offset after them. successor is the header of the
// next batch, or empty at the end of the segment.
func (c *SegmentCheck) region(batches, successor []byte) (next int64, isValid bool) {
	for len(batches) > 0 {
		b, rest, err := record.Parse(batches)
		if err != nil || c.Add(b) != nil {
			return 0, false
		}
		batches = rest
	}
	if isValid = c.End() == nil; !isValid || len(successor) == 0 {
		return c.next, isValid
	}
	// A header without its CRC confirms only a batch that it continues.
	h, err := record.ParseHeader(successor)
	return c.next, err == nil && h.BaseOffset == c.next && h.LeaderEpoch == c.epoch
}
