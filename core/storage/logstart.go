package storage

// A checkpoint has a log start only if the batches below it are durable. They are deleted for
// clients, but recovery derives the producers' state from them until their segment has a successor
// with a snapshot.
//
// Counter-example without that rule:
//
//  1. DeleteRecords moves the log start to 67, and the checkpoint has it. The log is fsynced to 47.
//  2. The power goes. Recovery finds that the log ends below its start, and begins it again at 67.
//  3. The log looks complete, so it may be elected. It appends a retry of the batch at 64 again.

// durableStart is the highest log start that a checkpoint may have.
func (y *syncer) durableStart() int64 {
	l := y.log
	settled := l.active.base
	for _, s := range l.roller.unsettled {
		settled = min(settled, s.seg.base)
	}
	return min(l.logStart, max(l.synced, settled))
}

// syncStart has the active segment fsynced behind the appends if the log start has passed batches
// of it that are not durable. Their roll does that for the other segments.
func (y *syncer) syncStart() {
	l := y.log
	if l.home == nil || l.down() != nil || y.syncingStart ||
		l.logStart <= max(l.synced, l.active.base) {
		return
	}
	y.syncingStart = true
	l.upkeep.queueAs(passing, "sync log start", y.syncWritten, func(err error) {
		if y.syncingStart = false; err == nil { // an error fails the log
			y.syncStart()
		}
	})
}
