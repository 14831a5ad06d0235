package replica

import "time"

// OffsetForTimestamp finds the first record of either tier below upTo whose timestamp is not below
// timestamp, as storage.Log.OffsetForTimestamp does. timeout limits the remote search; 0 is the
// broker's setting.
func (p *Partition) OffsetForTimestamp(
	timestamp, upTo int64, timeout time.Duration,
	done func(offset, timestamp int64, epoch int32, err error),
) {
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
