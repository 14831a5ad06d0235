package storage

import "github.com/lockstep/lockstep/core/record"

// learnFirst reads the timestamp of a segment's first batch, if the segment was written before the log was
// opened. Rolling and compaction by age count from there, as in Kafka's LogSegment.timeWaitedForRoll: a clock
// that began anew at each start would never roll the segment of a slow topic.
//
// A damaged batch leaves the timestamp unknown; an error is the disk's.
func (s *segment) learnFirst(done func(error)) {
	if s.hasFirst || s.file == nil || s.size == 0 {
		done(nil)
		return
	}
	file := s.reader()
	file.Retain()
	readHeader(file, 0, func(h record.Header, bad, err error) {
		if file.Close(); err == nil && bad == nil {
			s.hasFirst, s.firstTimestamp = true, h.MaxTimestamp
		}
		done(err)
	})
}

// learnAge has the segment that takes the next batches go on ageing where it was before the restart.
func (p *opener) learnAge(next func(error)) {
	p.log.writeTimes.load()
	p.log.active.learnFirst(next)
}
