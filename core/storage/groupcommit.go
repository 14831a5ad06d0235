package storage

import (
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
)

// groupCommit moves the log end offset over the appends that are in the files: at once, or after
// the fsync that flush.messages asks for. One fsync runs at a time. It covers all that was written
// before it began, and the next one covers all that was written meanwhile.
//
// Invariant: log.written < filed only while an fsync runs, or after the log failed or was deleted.
type groupCommit struct {
	log     *Log
	filed   int64 // all below is in the files
	running bool
	covers  int64       // the end of what the running fsync makes durable
	onSync  func(error) // onSynced, bound once

	journaled      []write // wait for the journal, oldest first; they count as the running fsync
	journaledBytes int64
	onJournal      func(error) // onJournaled, bound once
}

func (c *groupCommit) init(l *Log) {
	c.log, c.onSync, c.onJournal = l, c.onSynced, c.onJournaled
}

// OnFetchable lets a topic with flush.messages replicate during its fsyncs: FetchableEnd moves as
// soon as a write is done, and f is called if the log end offset has to wait. f must not change
// the log.
func (l *Log) OnFetchable(f func()) { l.onFetchable = f }

// FetchableEnd is the end of what a follower may fetch. A loss of power may take what lies between
// the log end offset and here, so a leader must not count that part for itself.
func (l *Log) FetchableEnd() int64 { return l.fetchable }

// OverlapsSyncs reports whether writes and followers' fetches continue during an fsync.
func (l *Log) OverlapsSyncs() bool { return l.onFetchable != nil && l.config.FlushMessages != Never }

// endAt puts all ends of a log that has no appends under way at offset.
func (l *Log) endAt(offset int64) {
	l.written, l.fetchable, l.commit.filed, l.synced = offset, offset, offset, offset
	l.commit.covers = -1
	l.commit.lowerJournaled(-1)
}

// onWritten takes a write of size bytes that ends at an offset.
func (c *groupCommit) onWritten(end, size int64) {
	l := c.log
	c.filed = max(c.filed, end)
	l.syncer.unwritten += size
	if !c.running {
		c.proceed()
	}
	if l.OverlapsSyncs() && l.fetchable < c.filed && l.failure == nil {
		l.fetchable = c.filed
		l.onFetchable()
	}
}

// proceed begins an fsync if one is due, and otherwise ends the appends that are in the files.
func (c *groupCommit) proceed() {
	l := c.log
	invariant.Check(!c.running, "storage: two fsyncs of a log's appends at a time")
	if c.filed-l.synced >= l.config.FlushMessages || l.env.Buggify.Fires(buggify.EarlyFlush) {
		c.running, c.covers = true, c.filed
		l.syncer.syncSegments(c.onSync)
		return
	}
	l.syncer.armFlush()
	l.syncer.maybeWriteBack()
	c.finish(c.filed)
}

// onSynced ends the appends that the fsync covers, and no others.
//
// Counter-example: 1. Batch 7 is written, and its fsync begins. 2. Batch 8 is written. 3. The fsync
// ends, and both are acknowledged. 4. All brokers lose power. Batch 8 may be on no disk.
func (c *groupCommit) onSynced(err error) {
	l := c.log
	if err != nil {
		l.fail("sync", err)
	}
	c.running = len(c.journaled) > 0
	if l.failure != nil {
		return
	}
	end := c.covers
	l.syncer.noteSynced(end)
	if c.filed > max(end, l.written) && !l.deleted && !c.running {
		c.proceed() // first, so that the disk works while the appends are answered
	}
	c.finish(end)
	l.pipeline.pump()
}

// finish moves the log end offset, and answers the appends below it.
func (c *groupCommit) finish(end int64) {
	l := c.log
	end = min(end, c.filed) // the caller of an earlier append may have truncated
	if end <= l.written || l.failure != nil {
		return
	}
	l.checkDurable(end)
	l.written, l.fetchable = end, max(l.fetchable, end)
	keep := l.recent.all.keptBatches()
	if l.env.Buggify.Fires(buggify.ForgetRecent) {
		keep = l.env.Buggify.Pick(buggify.ForgetRecent, 4) - 1
	}
	l.recent.forget(keep, l.written)
	l.emit(event.Written, end)
	l.pipeline.runWaiters()
}

// truncate forgets what lies from offset on. A running fsync does not count beyond it.
func (c *groupCommit) truncate(offset int64) {
	l := c.log
	c.filed, c.covers = min(c.filed, offset), min(c.covers, offset)
	l.written, l.fetchable = min(l.written, offset), min(l.fetchable, offset)
	c.lowerJournaled(offset)
}
