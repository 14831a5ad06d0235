package storage

import "time"

const (
	// The scrubber reads a second's worth of bytes at a time, within these limits.
	minScrubChunk = 4 << 10
	maxScrubChunk = 1 << 20
)

// scrubResult is what a chunk tells about its segment.
type scrubResult int

const (
	scrubGoesOn  scrubResult = iota
	scrubEnded               // the segment is valid, or has left the log
	scrubCorrupt             // or unreadable
	scrubAgain               // the log was truncated meanwhile
)

// segmentScrub validates the batches that a segment had when the scrubber reached it.
type segmentScrub struct {
	job
	walker    *Walker
	sum       sumCheck
	end       int64 // the offset at which the next segment begins, or the log ended
	size      int64
	chunk     int64
	chunkTime time.Duration // at the configured rate
	paced     int64         // the bytes whose time the reads and the waits have taken
}

func newSegmentScrub(l *Log, g *segment, bytesPerSecond int64) *segmentScrub {
	s := &segmentScrub{
		job: newJob(l, g, openLog), end: l.endOf(g), size: l.writtenSize(g),
		chunk: min(max(bytesPerSecond, minScrubChunk), maxScrubChunk),
	}
	o := walkOptions(l, g, s.size, min(s.end, l.fetchable))
	o.Epochs, o.cachedBelow = l.Epochs(), 0
	if isTiny := o.chunk < scanChunk; isTiny {
		s.chunk = min(s.chunk, max(s.size/8, o.chunk))
	}
	o.chunk, s.chunkTime = s.chunk, time.Duration(s.chunk*int64(time.Second)/bytesPerSecond)
	s.walker, s.sum = NewWalker(o), newSumCheck(g, s.size)
	return s
}

// read reads and validates the next chunk. done may run before read returns.
func (s *segmentScrub) read(done func(bytes int64, result scrubResult)) {
	if result := s.result(true); result != scrubGoesOn {
		done(0, result)
		return
	}
	if s.isOutrun() {
		s.paced += s.chunk
		s.log.env.Loop.AfterFunc(s.chunkTime, func() { done(0, scrubGoesOn) })
		return
	}
	r, _ := s.walker.Next()
	size := int64(len(r.Buf))
	uncachedFile{s.seg.file}.ReadAt(r.Buf, r.Pos, func(n int, err error) {
		if s.paced += size; err != nil {
			done(size, s.result(false))
			return
		}
		s.log.env.Loop.Offload(func() { s.sum.addValid(s.walker.Feed(n, nil)...) }, func() {
			s.completeSum()
			done(size, s.result(!s.walker.hasInvalid && !s.sum.differs()))
		})
	})
}

// completeSum has the sum of a closed segment cover all batches from its first scrub on.
func (s *segmentScrub) completeSum() {
	l, g, c := s.log, s.seg, &s.sum
	if c.isComplete() && !c.differs() && c.want != c.whole &&
		!s.isStale() && l.isSettled(g) && g.size == c.size {
		g.sums.batches = c.whole
		l.manifest.saveSoon()
	}
}

// result looks at the log before it trusts a read: a truncation changes the file.
func (s *segmentScrub) result(valid bool) scrubResult {
	switch {
	case s.log.down() != nil || s.seg.removed || s.seg.file == nil:
		return scrubEnded
	case s.seg.cuts > 0 || !valid && s.isStale():
		return scrubAgain
	case !valid:
		return scrubCorrupt
	case s.walker.isDone:
		return scrubEnded
	}
	return scrubGoesOn
}

// isOutrun reports whether the active segment grows faster than the scrubber reads. A direct read
// blocks the writes to its file, so the scrubber waits until the segment rolls or slows down. That
// takes no longer than to read a full segment.
func (s *segmentScrub) isOutrun() bool {
	return s.seg == s.log.active && s.seg.size-s.size > max(s.paced, s.chunk)
}
