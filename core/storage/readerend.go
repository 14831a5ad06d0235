package storage

// EndOffsetForReader is EndOffsetForEpoch for a consumer: the epoch ends where the next batch begins.
//
// Compaction may have left a gap there. A consumer can be within it: it has read records that are gone
// since. If the epoch ended before the gap, the consumer would take its position for one in a log that
// was truncated. Of a follower's log nobody knows what lies in the gap, so it must not hear this.
//
// done may run before this returns.
func (l *Log) EndOffsetForReader(epoch int32, done func(foundEpoch int32, endOffset int64)) {
	found, end := l.EndOffsetForEpoch(epoch)
	if end < 0 || end >= l.written || l.down() != nil {
		done(found, end)
		return
	}
	next := ReadRequest{Offset: max(end, l.logStart), MaxBytes: 1, UpTo: l.written, MinOneBatch: true}
	next.Verify = true
	answer := func(s Slice, err error) {
		if err == nil && s.Len > 0 { // else the log has changed meanwhile: the consumer asks again
			end = max(end, s.FirstOffset)
		}
		s.Release()
		done(found, end)
	}
	if s, err := l.Read(next, answer); err != ErrPending {
		answer(s, err)
	}
}
