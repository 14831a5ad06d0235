package storage

import (
	"errors"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// inspection finds the corrupt ranges of a segment.
type inspection struct {
	job
	isCompacted bool
	size        int64 // of what was written when the inspection began

	found   []corruptRange
	indexed int // entries of the offset index that point at a batch
}

// largestResync bounds the bytes in which a truncation searches for the next valid batch.
const largestResync = 16 << 20

// inspect records the corrupt ranges of a segment, which may be nil. isComplete is false if the
// log has changed meanwhile.
func inspect(l *Log, g *segment, done func(isComplete bool)) {
	if g == nil || g.file == nil || g.base >= l.fetchable {
		done(true)
		return
	}
	x := &inspection{
		job: newJob(l, g, stablePaths), isCompacted: l.config.Compact, size: l.writtenSize(g),
	}
	o := walkOptions(l, g, x.size, min(l.endOf(g), l.fetchable))
	o.Epochs = l.Epochs()
	steps(func(err error) {
		if err = x.check(err); err != nil && !errors.Is(err, errAbandoned) {
			l.fail("read", err)
		}
		done(err == nil)
	},
		func(next func(error)) {
			l.withIndex(g, func(err error) {
				if isCorruption(err) {
					err = nil
				}
				next(x.check(err))
			})
		},
		func(next func(error)) { x.walk(g, o, x.visit, next) },
		x.conclude)
}

func (x *inspection) visit(s *Span) bool {
	entries := x.seg.index.entries
	switch {
	case s.Kind != SpanValid:
		x.found = append(x.found, rangeOf(s))
	case x.indexed < len(entries) && int64(entries[x.indexed].position) == s.Pos &&
		s.To-1 <= x.seg.base+int64(entries[x.indexed].relative):
		x.indexed++
	}
	return true
}

// conclude records the result. If all batches are valid, the index may have misled the reader.
func (x *inspection) conclude(done func(error)) {
	l, g := x.log, x.seg
	if x.isCompacted != l.config.Compact {
		done(errAbandoned)
		return
	}
	l.setCorrupt(g, x.found)
	isIndexRight := x.indexed >= len(g.index.entries) && !g.isTimeGuessed
	if len(x.found) > 0 || isIndexRight || !l.isSettled(g) || g.size != x.size {
		done(nil)
		return
	}
	l.buildIndex(g, func(err error) {
		g.isTimeGuessed = g.isTimeGuessed && err != nil
		done(err)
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
