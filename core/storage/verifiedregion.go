package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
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
	check, isValid := l.checkOf(c.seg, c.first), false
	onChecked := func() {
		if !isValid || c.next > c.r.UpTo || c.isOvertaken() {
			frame.Release()
			if !c.ended(nil) {
				c.verify()
			}
			return
		}
		c.finish(Slice{
			Chunks: []network.Chunk{partOf(frame.Bytes, frame.Bytes[:size])}, Len: size,
			FirstOffset: c.first, NextOffset: c.next, UpperBound: c.next,
			frames: []*network.Frame{frame},
		}, nil)
	}
	c.file.ReadAt(frame.Bytes, c.start, func(n int, err error) {
		if err != nil || n < len(frame.Bytes) {
			onChecked() // verify meets the error again, or ends before it
			return
		}
		var next int64
		l.env.Loop.Offload(
			func() { next, isValid = check.region(frame.Bytes[:size], frame.Bytes[size:]) },
			func() { c.next = next; onChecked() })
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

// spareBytes bounds the buffers that wait for the next verified read. To touch fresh memory costs
// more CPU time than to read and validate it.
const spareBytes = 8 << 20

// takeBuffer returns memory for a verified read, at most twice as large as size.
func (m *heldMemory) takeBuffer(size int) *network.Frame {
	at := slices.IndexFunc(m.spare, func(b []byte) bool { return size <= cap(b) && cap(b) <= 2*size })
	if at < 0 {
		return network.NewFrame(make([]byte, size, size+size/8), m.returnBuffer)
	}
	buf := m.spare[at]
	m.dropSpare(at)
	return network.NewFrame(buf[:size], m.returnBuffer)
}

func (m *heldMemory) returnBuffer(f *network.Frame) {
	limit := m.buggify.Threshold("storage/spare-bytes", spareBytes)
	if m.maxPinned > 0 {
		limit = int(min(int64(limit), m.maxPinned/8))
	}
	m.spare, m.spareBytes = append(m.spare, f.Bytes), m.spareBytes+cap(f.Bytes)
	for m.spareBytes > limit || len(m.spare) > mostWindows {
		m.dropSpare(0)
	}
}

func (m *heldMemory) dropSpare(at int) {
	m.spareBytes -= cap(m.spare[at])
	m.spare = slices.Delete(m.spare, at, at+1)
	invariant.Check(m.spareBytes >= 0, "the spare read buffers have a negative size")
}
