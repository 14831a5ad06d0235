package storage

import (
	"errors"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// inspection finds the corrupt ranges of a segment. It keeps them small, so that two replicas with
// different corrupt batches in the same offsets can repair each other.
type inspection struct {
	log         *Log
	seg         *segment
	file        disk.File
	generation  int
	isCompacted bool
	size, end   int64 // of what was written when the inspection began: bytes and offsets
	done        func(isComplete bool)

	found   []corruptRange
	isOpen  bool // no valid batch has followed the last range yet
	indexed int  // entries of the offset index that point at a batch

	latest [2]sighted // two batches with the same flipped bit agree with each other
}

// largestResync bounds the bytes in which an inspection searches for the next valid batch.
const largestResync = 16 << 20

// inspect records the corrupt ranges of a segment, which may be nil. isComplete is false if the
// log has changed meanwhile.
func (l *Log) inspect(g *segment, done func(isComplete bool)) {
	if g == nil || g.file == nil || g.base >= l.fetchable {
		done(true)
		return
	}
	x := &inspection{
		log: l, seg: g, file: g.fileToInspect(), generation: l.generation,
		size: l.writtenSize(g), end: min(l.endOf(g), l.fetchable), isCompacted: l.config.Compact,
	}
	x.file.Retain()
	x.done = func(isComplete bool) {
		x.file.Close()
		done(isComplete)
	}
	l.withIndex(g, func(err error) {
		if !x.hasEnded(err) {
			x.scan(0, g.base, 0)
		}
	})
}

// hasEnded ends an inspection whose log has changed, or whose disk has failed.
func (x *inspection) hasEnded(err error) bool {
	l := x.log
	isCurrent := l.down() == nil && !l.deleted && !l.moving && l.generation == x.generation &&
		!x.seg.removed && x.isCompacted == l.config.Compact
	if isCurrent && (err == nil || isCorruption(err)) {
		return false
	}
	if isCurrent {
		l.fail("read", err)
	}
	x.done(false)
	return true
}

// scan continues at a position where a batch at the offset next or later should begin.
func (x *inspection) scan(pos, next, chunk int64) {
	var head []sighted
	expected := next
	visit := func(b record.Batch, at int64) bool {
		seen := sighted{
			pos: at, end: at + int64(len(b)), base: b.BaseOffset(), next: b.NextOffset(),
			expected: expected, followsGap: x.log.followsOddGap(b, expected),
			allowsGaps: x.log.allowsGap(b, expected), crc: b.CRC(),
		}
		x.latest, expected = [2]sighted{x.latest[1], seen}, seen.next
		if len(head) < 2 {
			head = append(head, seen)
		}
		if entries := x.seg.index.entries; x.indexed < len(entries) &&
			int64(entries[x.indexed].position) == at &&
			b.LastOffset() <= x.seg.base+int64(entries[x.indexed].relative) {
			x.indexed++
		}
		return true
	}
	check := NewSegmentCheck(next, x.end, x.log.Epochs())
	x.log.scanChecked(checkedScan{x.file, check, pos, x.size, chunk, visit}, func(r scanResult) {
		if x.hasEnded(r.err) {
			return
		}
		if x.isOpen && r.pos > pos {
			x.closeRange(head, r)
		}
		switch {
		case r.err == nil:
			x.conclude()
		case errors.Is(r.err, disk.ErrIO) && (chunk == 0 || r.pos > pos):
			x.afterReadError(r)
		default:
			x.skip(r)
		}
	})
}

// afterReadError repeats a read with one batch at a time. If the disk cannot read another file
// either, it has failed as a whole.
func (x *inspection) afterReadError(r scanResult) {
	l := x.log
	ReadFile(l.env.Disk, l.path(partitionMetadataFile), func(_ []byte, err error) {
		if x.hasEnded(nil) {
			return
		}
		if errors.Is(err, disk.ErrIO) {
			l.fail("read", r.err)
			x.done(false)
			return
		}
		x.scan(r.pos, r.next, record.HeaderSize)
	})
}

// skip begins or extends a corrupt range, and continues at the next position that may have a batch.
func (x *inspection) skip(r scanResult) {
	if !x.isOpen {
		x.openRange(r)
	}
	next := x.found[len(x.found)-1].from + 1
	r.pos = max(r.pos, r.overlapping)
	end := x.seg.index.after(r.pos, x.size)
	if end-r.pos > largestResync {
		x.scan(end, next, 0)
		return
	}
	window, found := make([]byte, end-r.pos), 0
	readAround(x.file, window, r.pos, func(err error) {
		if x.hasEnded(err) {
			return
		}
		x.log.env.Loop.Offload(func() { found = findBatch(window, next, x.end) }, func() {
			if !x.hasEnded(nil) {
				x.scan(r.pos+int64(found), next, 0)
			}
		})
	})
}

// conclude records the result. If all batches are valid, the index may have misled the reader.
func (x *inspection) conclude() {
	l, g := x.log, x.seg
	l.setCorrupt(g, x.found)
	isIndexRight := x.indexed >= len(g.index.entries) && !g.isTimeGuessed
	if len(x.found) > 0 || isIndexRight || !l.isSettled(g) || g.size != x.size {
		x.done(true)
		return
	}
	l.buildIndex(g, func(err error) {
		g.isTimeGuessed = g.isTimeGuessed && err != nil
		if !x.hasEnded(err) {
			x.done(true)
		}
	})
}

// readAround fills p from a file, and leaves zeros where sectors are unreadable.
func readAround(f disk.File, p []byte, pos int64, done func(error)) {
	f.ReadAt(p, pos, func(_ int, err error) {
		if !errors.Is(err, disk.ErrIO) {
			done(err)
			return
		}
		clear(p)
		first, last := pos/sectorSize, (pos+int64(len(p))-1)/sectorSize
		if first == last {
			done(nil)
			return
		}
		half := (first+last+1)/2*sectorSize - pos
		steps(done,
			func(next func(error)) { readAround(f, p[:half], pos, next) },
			func(next func(error)) { readAround(f, p[half:], pos+half, next) })
	})
}

// findBatch returns the first position after 0 at which a window has a batch within the offsets
// [from, to), or the window's length. A record's value may contain a batch. So the CRC must be
// right, and the end of the window or the header of a later batch must follow.
func findBatch(window []byte, from, to int64) int {
	for pos := 1; pos < len(window); pos++ {
		b, rest, err := record.Parse(window[pos:])
		if err != nil || b.BaseOffset() < from || b.BaseOffset() >= to || !b.CheckCRC() {
			continue
		}
		if h, err := record.ParseHeader(rest); len(rest) == 0 ||
			err == nil && h.BaseOffset >= b.NextOffset() {
			return pos
		}
	}
	return len(window)
}
