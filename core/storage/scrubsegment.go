package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

const (
	// The scrubber reads a second's worth of bytes at a time, within these limits.
	minScrubChunk = 4 << 10
	maxScrubChunk = 1 << 20
)

// scrubResult is what a chunk tells about its segment.
type scrubResult int

const (
	scrubGoesOn  scrubResult = iota
	scrubEnded               // the segment is valid, has left the log, or is too busy
	scrubCorrupt             // or unreadable
	scrubAgain               // the log was truncated meanwhile
)

// segmentScrub validates the batches that a segment had when the scrubber reached it.
type segmentScrub struct {
	log        *Log
	seg        *segment
	end        int64 // the offset at which the next segment begins, or the log ended
	size       int64
	generation int
	check      *SegmentCheck
	largest    int // see largestBatch
	chunk      int64
	pos        int64  // of the next read
	buf        []byte // the start of a batch that the last chunk cut
}

func newSegmentScrub(l *Log, g *segment, bytesPerSecond int64) *segmentScrub {
	end := l.endOf(g)
	return &segmentScrub{
		log: l, seg: g, end: end, size: l.writtenSize(g), generation: l.generation,
		check: l.checkOf(g, g.base), largest: l.largestBatch(),
		chunk: min(max(bytesPerSecond, minScrubChunk), maxScrubChunk),
	}
}

// read reads and validates the next chunk. done may run before read returns.
func (s *segmentScrub) read(done func(bytes int64, result scrubResult)) {
	if result := s.result(true); result != scrubGoesOn {
		done(0, result)
		return
	}
	n, kept := min(s.chunk, s.size-s.pos), len(s.buf)
	if tiny, is := tinyChunk(s.log.env); is {
		n = min(n, max(s.size/8, 1+tiny))
	}
	s.buf = slices.Grow(s.buf, int(n))[:kept+int(n)]
	uncachedFile{s.seg.file}.ReadAt(s.buf[kept:], s.pos, func(got int, err error) {
		if s.pos += n; err != nil || got < int(n) {
			done(n, s.result(false))
			return
		}
		var valid bool
		s.log.env.Loop.Offload(func() { valid = s.validate() }, func() { done(n, s.result(valid)) })
	})
}

// result looks at the log before it trusts a read: a truncation changes the file.
func (s *segmentScrub) result(valid bool) scrubResult {
	l := s.log
	switch {
	case l.down() != nil || s.seg.removed || s.seg.file == nil:
		return scrubEnded
	case s.seg.cuts > 0 || !valid && s.generation != l.generation:
		return scrubAgain
	case !valid:
		return scrubCorrupt
	case s.pos >= s.size || s.isOutrun():
		return scrubEnded
	}
	return scrubGoesOn
}

// isOutrun reports whether the active segment grows faster than the scrubber reads. A direct read
// blocks the writes to its file, so the scrubber leaves such a segment to the next pass. It rolls
// soon.
func (s *segmentScrub) isOutrun() bool {
	return s.seg == s.log.active && s.seg.size-s.size > max(s.pos, s.chunk)
}

// validate checks the whole batches in buf, and keeps the rest. It runs off the loop.
func (s *segmentScrub) validate() bool {
	for rest := s.buf; ; {
		b, after, err := record.Parse(rest)
		if err == record.ErrShort {
			s.buf = s.buf[:copy(s.buf, rest)]
			return s.mayContinue()
		}
		if err != nil || s.check.Add(b) != nil {
			return false
		}
		rest = after
	}
}

// mayContinue reports whether the rest of the segment can complete the batch that buf begins.
func (s *segmentScrub) mayContinue() bool {
	left := s.size - s.pos
	if left == 0 {
		return len(s.buf) == 0 && s.check.End() == nil
	}
	h, err := record.ParseHeader(s.buf)
	return err != nil || h.Size <= s.largest && int64(h.Size-len(s.buf)) <= left
}

// uncachedFile is a file whose reads bypass the page cache, if its disk can do that.
type uncachedFile struct{ disk.File }

func (f uncachedFile) ReadAt(p []byte, pos int64, done func(n int, err error)) {
	if u, ok := unwrapped(f.File).(disk.UncachedReader); ok {
		u.ReadUncached(p, pos, done)
		return
	}
	f.File.ReadAt(p, pos, done)
}

// fileToInspect is the segment's file. If the scrubber has found it corrupt on the device, a valid
// copy in the page cache must not hide that.
func (s *segment) fileToInspect() disk.File {
	if s.failedScrub {
		return uncachedFile{s.file}
	}
	return s.file
}
