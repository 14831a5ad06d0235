package replica

import "github.com/lockstep/lockstep/core/storage"

// With flush.messages, followers fetch what the leader has written while the leader's fsync still
// runs, so a produce waits for the slowest fsync and not for two in a row. The leader's log end
// offset moves only after its fsync, and with it the high watermark and every acknowledgement.
//
// A leader that loses power may return with a shorter log than its followers, as it may without
// flush.messages. It returns in a new leader epoch, and the records that it lacks were not
// committed.

// useLog makes l the partition's log.
func (p *Partition) useLog(l *storage.Log) {
	p.activateIdle()
	p.log = l
	l.OnChange(p.activateIdle)
	l.OnFetchable(p.onFetchable)
	l.OnCorruption(p.onCorruption)
	if p.m.cfg.Coordination {
		l.GuardRemovals(removalGuard{p})
	}
}

// expectWrite has the followers' parked fetches wait for the write of a batch that was appended.
//
// If the first write of a request for several partitions ended the fetch, the other partitions
// would wait for the follower's next fsync.
func (p *Partition) expectWrite() {
	if !p.log.OverlapsSyncs() {
		return
	}
	for w := p.followerFetches.first; w != nil; w = w.next {
		if !w.expects && !w.moved && !w.heldBack {
			w.expects = true
			w.op.expected++
		}
	}
}

// onFetchable wakes the followers' fetches that expect no other write. If one of those writes
// stalls, onAppended wakes them after this partition's fsync.
func (p *Partition) onFetchable() {
	end := p.log.FetchableEnd()
	for w := p.followerFetches.first; w != nil; w = w.next {
		if w.heldBack || w.offset >= end {
			continue
		}
		if w.moved = true; w.expects {
			w.expects = false
			w.op.expected--
		}
		if w.op.expected == 0 {
			w.op.wake(false)
		}
	}
}
