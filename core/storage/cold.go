package storage

import (
	"fmt"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
)

// readWindow is how much a cold read takes of a file at a time to find batches: an index interval and then some.
const readWindow = 8 << 10

// coldRead finds positions by the sparse index and the headers in the file.
type coldRead struct {
	job       // of this attempt
	r         ReadRequest
	upTo      int64 // of this attempt
	done      func(Slice, error)
	file      disk.File // retained while the read uses it
	pos       int64     // of the header looked at
	size      int64     // of what is written of the segment
	limit     int64     // batches that end at or below this position also end at or below upTo
	window    []byte    // bytes of the file from windowPos on
	windowPos int64
	start     int64 // of the first batch, -1 until it is found
	end       int64
	first     int64
	next      int64
}

func startColdRead(l *Log, r ReadRequest, done func(Slice, error)) {
	c := &coldRead{job: job{log: l}, r: r, done: done}
	if r.Verify && r.ForConsumer {
		c.reserve()
	}
	// Below the high watermark a region will do; what is above comes with the next read.
	c.upTo = r.UpTo
	if r.Offset < l.highWatermark && !r.Verify {
		c.upTo = min(r.UpTo, l.highWatermark)
	}
	c.begin()
}

func (c *coldRead) begin() {
	l := c.log
	c.job, c.start = newJob(l, l.segments.floor(c.r.Offset), openLog), -1
	l.withIndex(c.seg, func(err error) {
		if c.ended(err) {
			return
		}
		if c.seg.file == nil { // just begun, its file not open: nothing in it is written
			c.finish(Slice{FirstOffset: c.r.Offset, NextOffset: c.r.Offset, UpperBound: c.r.Offset}, nil)
			return
		}
		if c.file = c.seg.file; c.r.Verify { // so it returns no region
			c.file = c.seg.reader()
		}
		c.file.Retain()
		c.seek()
	})
}

// finish answers and lets go of the file.
func (c *coldRead) finish(s Slice, err error) {
	c.letGo()
	c.done(s, err)
}

// letGo ends the use of the file and of the window.
func (c *coldRead) letGo() {
	if c.file != nil {
		c.file.Close()
		c.file = nil
	}
	if c.window != nil {
		c.log.recent.all.returnWindow(c.window)
		c.window = nil
	}
}

// ended re-checks the world after a disk operation; true if the read is over, or begins anew.
func (c *coldRead) ended(err error) bool {
	l := c.log
	if err != nil && isCorruption(c.check(err)) {
		l.Suspect(c.r.Offset)
		c.finish(Slice{}, fmt.Errorf("%w: %s: %w", ErrCorrupt, l.pathOf(c.seg.base, logSuffix), err))
		return true
	}
	if c.fail("read", err); l.down() != nil {
		c.finish(Slice{}, ErrOffline)
		return true
	}
	if !c.isOvertaken() {
		return false
	}
	c.letGo()
	s, err := l.Read(c.r, c.done)
	if err != ErrPending {
		c.done(s, err)
	}
	return true
}

// isOvertaken reports whether the log has changed in a way that voids what the read has found.
func (c *coldRead) isOvertaken() bool { return c.isStale() || c.r.Offset < c.log.localStart }

// seek takes the best position known at or before the offset.
func (c *coldRead) seek() {
	l, g := c.log, c.seg
	c.pos = g.index.lookup(c.r.Offset - g.base)
	if i := l.recent.find(c.r.Offset); i >= 0 && l.recent.at(i).seg == g && !c.r.Verify {
		c.pos = int64(l.recent.at(i).pos)
	}
	c.pos, c.size = g.validAround(c.r.Offset, c.pos, l.writtenSize(g))
	c.limit = g.index.lookup(c.upTo - g.base)
	if c.upTo >= l.endOf(g) && g.cuts == 0 {
		c.limit = c.size
	} else if l.recent.n > 0 {
		if e := l.recent.at(0); e.seg == g && e.base <= c.upTo {
			c.limit = max(c.limit, int64(e.pos))
		}
	}
	c.look()
}

// writtenSize is up to where a segment's bytes are on disk.
func (l *Log) writtenSize(g *segment) int64 {
	if e := l.recent.batchFrom(l.fetchable, l.fetchable); e != nil && e.seg == g {
		return int64(e.pos)
	}
	return g.size
}

// look goes through headers from pos until the answer's end is known.
func (c *coldRead) look() {
	for {
		if c.pos >= c.size {
			c.conclude()
			return
		}
		at := c.pos - c.windowPos
		if c.window == nil || at < 0 || at >= int64(len(c.window)) {
			c.fill()
			return
		}
		h, err := record.ParseHeader(c.window[at:])
		if err == record.ErrShort && at > 0 { // the window ends in it
			c.fill()
			return
		}
		if err != nil || int64(h.Size) > c.size-c.pos && c.seg.cuts == 0 {
			c.onInvalidHeader()
			return
		}
		if c.isDoubtful(&h) || c.seg.identity().rejects(h.CRC, c.pos) {
			c.verify()
			return
		}
		if c.consider(&h) {
			c.conclude()
			return
		}
	}
}

// isDoubtful reports whether a read would skip offsets that the log should have. A wrong base
// offset looks like that, and would hide records from a consumer or a backup.
func (c *coldRead) isDoubtful(h *record.Header) bool {
	l := c.log
	return c.start < 0 && h.BaseOffset > c.r.Offset &&
		(!l.config.Compact || h.NextOffset() > min(l.endOf(c.seg), l.fetchable))
}

func (c *coldRead) onInvalidHeader() {
	if c.r.Verify { // the index may be wrong, or the batches before this one valid
		c.verify()
		return
	}
	c.ended(fmt.Errorf("%w: no batch at byte %d", ErrCorrupt, c.pos))
}

// consider takes a batch in, or passes it by; true if the answer ends before or with it.
func (c *coldRead) consider(h *record.Header) bool {
	size := int64(h.Size)
	if c.start < 0 {
		if h.NextOffset() <= c.r.Offset {
			c.pos += size
			return false
		}
		c.start, c.end, c.first, c.next = c.pos, c.pos, h.BaseOffset, c.r.Offset
	}
	isFirst := c.end == c.start
	if h.NextOffset() > c.upTo || c.end-c.start+size > int64(c.r.MaxBytes) && !(isFirst && c.r.MinOneBatch) {
		return true
	}
	c.pos += size
	c.end, c.next = c.pos, h.NextOffset()
	return isFirst && (!c.r.Exact || c.r.Verify) && c.leap() // validation finds the exact end
}

// leap ends the answer at a batch's begin that the index knows, if that is further than here.
func (c *coldRead) leap() bool {
	bound := min(c.start+int64(c.r.MaxBytes), c.limit)
	end := c.seg.index.before(bound)
	if bound >= c.size {
		end = c.size
	}
	if end <= c.end {
		return false
	}
	c.end = end
	return true
}

// fill reads the window at pos.
func (c *coldRead) fill() {
	if c.end > c.start && c.start >= 0 {
		c.conclude() // enough: not another read for a little more
		return
	}
	if c.window == nil {
		c.window = c.log.recent.all.takeWindow()
	}
	size := min(readWindow, c.size-c.pos)
	if c.log.env.Buggify.Fires(buggify.ColdWindow) {
		size = min(size, record.HeaderSize)
	}
	c.windowPos = c.pos
	c.file.ReadAt(c.window[:size], c.pos, func(n int, err error) {
		if c.ended(err) {
			return
		}
		if n == 0 {
			c.onInvalidHeader()
			return
		}
		c.window = c.window[:n]
		c.look()
	})
}

// conclude answers with [start, end) of the file.
func (c *coldRead) conclude() {
	if c.r.Verify {
		c.verifyRegion()
		return
	}
	l := c.log
	s := Slice{FirstOffset: c.first, NextOffset: c.next, UpperBound: min(c.upTo, c.seg.base+c.seg.index.offsetAfter(c.end))}
	switch {
	case c.start < 0 && c.goOn():
	case c.start < 0 || c.end == c.start && c.upTo == c.r.UpTo:
		s.FirstOffset, s.NextOffset, s.UpperBound = c.r.Offset, c.r.Offset, c.r.Offset
		c.finish(s, nil)
	case c.end == c.start: // the high watermark is within the batch
		c.upTo = c.r.UpTo
		c.pos, c.start = c.start, -1
		c.seek()
	case c.upTo <= l.highWatermark:
		s.addRegion(c.file, c.start, int(c.end-c.start))
		c.finish(s, nil)
	default:
		c.copy(s)
	}
}

// goOn looks in the next segment, if the offset lies in a gap before it.
func (c *coldRead) goOn() bool {
	l := c.log
	after := l.segments.after(c.seg)
	if after == nil || after.base >= c.upTo || c.seg.cuts > 0 || c.pos < c.seg.size {
		return false
	}
	c.letGo()
	c.r.Offset = max(c.r.Offset, after.base)
	c.begin()
	return true
}

// copy reads what lies above the high watermark into memory of its own.
func (c *coldRead) copy(s Slice) {
	b := make([]byte, c.end-c.start)
	c.file.ReadAt(b, c.start, func(n int, err error) {
		if c.ended(err) {
			return
		}
		s.Chunks, s.Len = []network.Chunk{{Bytes: b[:n]}}, n
		c.finish(s, nil)
	})
}
