package replica

import (
	"math"
	"time"
)

// OffsetForTimestamp finds the first record of either tier below upTo whose timestamp is not below
// timestamp, as storage.Log.OffsetForTimestamp does. timeout limits the remote search; 0 is the
// broker's setting.
func (p *Partition) OffsetForTimestamp(
	timestamp, upTo int64, timeout time.Duration,
	done func(offset, timestamp int64, epoch int32, err error),
) {
	p.acrossMoves(func(done onFound) { p.findTimestamp(timestamp, upTo, timeout, done) }, done)
}

// acrossMoves repeats a lookup that has failed because its log has moved to another directory.
func (p *Partition) acrossMoves(lookUp func(onFound), done onFound) {
	log := p.log
	lookUp(func(offset, timestamp int64, epoch int32, err error) {
		if err != nil && p.isOnline() && p.log != log {
			p.acrossMoves(lookUp, done)
			return
		}
		done(offset, timestamp, epoch, err)
	})
}

func (p *Partition) findTimestamp(timestamp, upTo int64, timeout time.Duration, done onFound) {
	if p.remote == nil {
		p.log.OffsetForTimestamp(timestamp, upTo, done)
		return
	}
	p.remote.FindTimestamp(timestamp, timeout, func(r ListOffsetResult) {
		if r.Err != nil || r.Offset >= 0 {
			done(r.Offset, r.Timestamp, r.LeaderEpoch, r.Err)
			return
		}
		searched := p.log.LocalStartOffset()
		p.log.OffsetForTimestamp(timestamp, upTo, func(offset, found int64, epoch int32, err error) {
			if err == nil && p.isOnline() && p.IsRemote(p.log.LocalStartOffset()-1) &&
				p.log.LocalStartOffset() > searched {
				// Local retention has deleted segments that neither search has seen.
				p.OffsetForTimestamp(timestamp, upTo, timeout, done)
				return
			}
			done(offset, found, epoch, err)
		})
	})
}

// onFound takes the result of a lookup by timestamp.
type onFound = func(offset, timestamp int64, epoch int32, err error)

// maxTimestampOffset finds the first record of either tier with the largest timestamp (KIP-734). It
// reads no object if a local record is later than all remote segments.
func (p *Partition) maxTimestampOffset(upTo int64, timeout time.Duration, done onFound) {
	if p.remote == nil {
		p.log.MaxTimestampOffset(upTo, done)
		return
	}
	s := &latestSearch{p: p, upTo: upTo, timeout: timeout, done: done}
	s.localStart = p.log.LocalStartOffset()
	p.remote.FindTimestamp(math.MaxInt64, timeout, func(r ListOffsetResult) {
		switch bound := r.Timestamp; {
		case s.hasFailed(r.Err):
		case bound < 0:
			p.log.MaxTimestampOffset(upTo, s.finish)
		case bound == math.MaxInt64:
			s.bisect(-1, bound, bound)
		default:
			s.compareWithDisk(bound)
		}
	})
}

// latestSearch is a maxTimestampOffset under way in a tiered log.
type latestSearch struct {
	p                *Partition
	upTo, localStart int64
	timeout          time.Duration
	done             onFound
}

// hasFailed ends the search after an error, or if the replica no longer leads.
func (s *latestSearch) hasFailed(err error) bool {
	if err == nil && s.p.IsLeader() {
		return false
	}
	s.done(-1, -1, -1, err)
	return true
}

// compareWithDisk continues on disk if a record there is later than bound, which no remote one is.
func (s *latestSearch) compareWithDisk(bound int64) {
	s.p.log.OffsetForTimestamp(bound+1, math.MaxInt64, func(offset, _ int64, _ int32, err error) {
		switch {
		case s.hasFailed(err):
		case offset >= 0:
			s.p.log.MaxTimestampOffset(s.upTo, s.finish)
		default:
			s.bisect(-1, bound, bound)
		}
	})
}

// bisect finds the largest timestamp, which lies in [low, high]. The first probe finds it unless
// the record with a segment's largest timestamp is deleted.
func (s *latestSearch) bisect(low, high, probe int64) {
	onProbe := func(offset, timestamp int64, epoch int32, err error) {
		if offset >= 0 {
			low = timestamp
		} else {
			high = probe - 1
		}
		switch {
		case s.hasFailed(err):
		case low < high:
			s.bisect(low, high, high-(high-low-1)/2)
		case offset >= 0 || low < 0:
			s.finish(offset, timestamp, epoch, nil)
		default:
			s.p.OffsetForTimestamp(low, s.upTo, s.timeout, s.finish)
		}
	}
	s.p.OffsetForTimestamp(probe, math.MaxInt64, s.timeout, onProbe)
}

// finish returns a result, or begins again if records have left the disk during the search.
func (s *latestSearch) finish(offset, timestamp int64, epoch int32, err error) {
	switch {
	case s.hasFailed(err):
	case s.p.log.LocalStartOffset() != s.localStart:
		s.p.maxTimestampOffset(s.upTo, s.timeout, s.done)
	default:
		s.done(offset, timestamp, epoch, nil)
	}
}

// tieredOffset answers a query for the last copied offset, or for the first one that is not copied.
func (p *Partition) tieredOffset(q *ListOffsetQuery, done func(ListOffsetResult)) {
	if p.remote == nil || !p.log.Config().Tiered {
		done(noOffset(nil))
		return
	}
	p.remote.CopiedEnd(q.Timeout, func(end int64, err error) {
		offset := end - 1
		if q.Timestamp == earliestPendingUploadTS {
			offset = max(end, p.log.LogStartOffset())
		}
		// Records that neither tier has are not pending. A power loss can undo the move of the log
		// start past deleted segments, and the leader repeats the move only after it has listed
		// the store.
		inGap := q.Timestamp == earliestPendingUploadTS && offset < p.log.LocalStartOffset()
		if err != nil || offset < 0 || inGap {
			done(noOffset(err))
			return
		}
		done(ListOffsetResult{Timestamp: -1, Offset: offset, LeaderEpoch: p.log.EpochAt(offset)})
	})
}
