package replica

import "slices"

// A follower mends here what a log cannot tell from its own files. It does so only outside of the
// ISR, where a replica is after each restart unless it has the last copy.

// isOutOfSync reports whether no election counts on the replica's records.
func (p *Partition) isOutOfSync() bool {
	self := p.m.cfg.NodeID
	return !slices.Contains(p.reg.ISR, self) && !slices.Contains(p.reg.ELR, self)
}

// checkStart precedes the first fetch of a log that may have lost its oldest segments. If the
// leader's log starts earlier, or the log's files are from different moments, the follower fetches
// all of it again.
//
// Counter-example without it: an operator removes all old files of B's log, with the manifest. B
// joins the ISR and leads. Its followers take its log start, and delete the last copies.
func (f *following) checkStart() {
	p := f.p
	if !p.log.IsStartInDoubt() || f.fetcher == nil {
		return
	}
	f.state = resetting
	f.ask(earliestTimestamp, func(start int64) {
		why := startInDoubt
		if p.log.IsMixed() {
			why = filesMixed
		}
		if (why == filesMixed || start < p.log.LocalStartOffset()) && p.isOutOfSync() {
			at := logOffset(start) // all records are unsaved: the leader's copy may be corrupt
			if f.restart(restart{why: why, at: at, unsaved: at}) != nil {
				f.delay(p.m.cfg.FetchBackoff)
				return
			}
		}
		p.log.AcceptStart()
		f.resume()
	})
}

// dropLastEpoch truncates a last epoch that recovery could not check, and reports whether it
// does. The leader would reject each fetch after a raised epoch, or the log each response.
func (f *following) dropLastEpoch() bool {
	log := f.p.log
	start, isUnchecked := log.UncheckedEpoch()
	if !isUnchecked || !f.p.isOutOfSync() {
		return false
	}
	if start = max(start, log.LogStartOffset()); f.mayDrop(start) {
		f.truncateTo(start)
	}
	return true
}
