package storage

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
)

// writeBackBytes is how much is appended before the log is synced behind its appends, and
// writeBackDelay how long that fsync waits. So a short burst stays in the page cache.
//
// A load is steady while it adds a steadyPart of those bytes within that time after each such fsync.
// The next one then begins at once, because a large fsync stalls the appends to its file.
const (
	writeBackBytes = 32 << 20
	writeBackDelay = 2 * time.Second
	steadyPart     = 8
)

// Flush makes everything appended so far durable; then done.
func (l *Log) Flush(done func(error)) {
	if err := l.down(); err != nil {
		done(err)
		return
	}
	l.pipeline.queueTask("flush", func(next func(error)) {
		if l.synced >= l.written {
			next(nil)
			return
		}
		if x := l.env.Buggify; x.Fires(buggify.DelayedSync) {
			l.env.Loop.AfterFunc(x.Delay(buggify.DelayedSync, 50*time.Millisecond), func() { l.syncWritten(next) })
			return
		}
		l.syncWritten(next)
	}, done)
}

// syncWritten makes durable all that is written now, whatever is written meanwhile.
func (l *Log) syncWritten(done func(error)) {
	j, end := newJob(l, nil, samePositions), l.written
	l.syncSegments(func(err error) {
		if j.check(err) == nil { // else some of it may have been truncated, and written anew
			l.noteSynced(end)
		}
		done(err)
	})
}

// syncSegments makes durable what the segments have on disk now, the oldest first, and their names.
func (l *Log) syncSegments(done func(error)) {
	if l.failure != nil { // its files may be closed
		done(l.failure)
		return
	}
	l.unwritten = 0
	all := l.unsynced()
	steps(done,
		func(next func(error)) {
			sequence(len(all), func(i int, next func(error)) { l.syncSegment(all[i], next) }, next)
		},
		func(next func(error)) { l.syncNames(all, next) })
}

// unsynced lists the segments that a loss of power may take something of, oldest first. Some of them may have left the log: if a
// loss of power undoes their removal they must have all, or the next segment would seem to follow a gap.
func (l *Log) unsynced() (all []*segment) {
	for _, s := range l.unsettled {
		if s.seg.isUnsynced() {
			all = append(all, s.seg)
		}
	}
	l.segments.between(l.synced, l.next+1, func(g *segment) bool {
		if g.isUnsynced() && !slices.Contains(all, g) {
			all = append(all, g)
		}
		return true
	})
	return all
}

// isUnsynced reports whether bytes of it, or its name, may not be durable.
func (s *segment) isUnsynced() bool {
	return s.file != nil && !s.removed && (s.writes != s.syncedWrites || !s.named)
}

// syncSegment makes durable what is written of a segment now.
func (l *Log) syncSegment(g *segment, done func(error)) {
	if g.file == nil {
		if g.removed {
			done(nil)
			return
		}
		done(ErrOffline) // the log has failed, and is closed
		return
	}
	writes := g.writes
	g.file.Sync(func(err error) {
		if err == nil && l.failure != nil { // an overlapping fsync may have lost the pages
			err = ErrOffline
		}
		if err == nil {
			g.syncedWrites = max(g.syncedWrites, writes)
		}
		done(err)
	})
}

// syncNames makes the names of segments durable that the directory may not have yet.
func (l *Log) syncNames(all []*segment, done func(error)) {
	if !slices.ContainsFunc(all, func(g *segment) bool { return !g.named }) {
		done(nil)
		return
	}
	l.env.Disk.SyncDir(l.dir, func(err error) {
		for _, g := range all {
			g.named = g.named || err == nil
		}
		done(err)
	})
}

// noteSynced takes note that all below end is durable, and has the recovery point follow.
func (l *Log) noteSynced(end int64) {
	l.assert(end <= l.commit.filed, "more is synced than the files have")
	l.synced = max(l.synced, end)
	l.recoveryPoint = max(l.recoveryPoint, l.settledTo())
}

// settledTo is where recovery may begin: in a segment that is not settled yet, or at the begin of the next one. Recovery
// trusts all segments before that, with their indexes.
//
// Counter-example to the log's end: all is synced, and the recovery point is there. The next batch begins a segment; its base is the
// recovery point. The power goes while the indexes of the segment before are written: recovery believes what is there of them.
func (l *Log) settledTo() int64 {
	point := min(l.synced, max(l.next-1, l.active.base))
	if i := slices.IndexFunc(l.unsettled, func(s settling) bool { return !s.seg.removed }); i >= 0 {
		point = min(point, l.unsettled[i].end-1)
	}
	return point
}

// maybeWriteBack has the log synced behind its appends once there are enough of them.
func (l *Log) maybeWriteBack() {
	most := int64(l.env.Buggify.Threshold("storage/write-back-bytes", writeBackBytes))
	isDue := l.unwritten >= most
	isSteady := l.unwritten >= most/steadyPart && l.env.Loop.Now() < l.steadyUntil
	atOnce := isSteady || !isDue && l.env.Buggify.Fires(buggify.WriteBack)
	if !isDue && !atOnce || l.writingBack {
		return
	}
	l.writingBack = true
	if atOnce {
		l.writeBack()
		return
	}
	l.writeBackTimer = l.env.Loop.AfterFunc(writeBackDelay, func() {
		if l.writeBackTimer = nil; l.down() == nil {
			l.writeBack()
		}
	})
}

func (l *Log) writeBack() {
	l.upkeep.queue("write back", l.syncWritten, func(error) {
		l.writingBack, l.steadyUntil = false, l.env.Loop.Now().Add(writeBackDelay)
	})
}

// armFlush starts the clock of flush.ms at the first write after a sync.
func (l *Log) armFlush() {
	if l.config.FlushMs == Never || l.flushTimer != nil {
		return
	}
	l.flushTimer = l.env.Loop.AfterFunc(config.Duration(l.config.FlushMs, time.Millisecond), func() {
		l.flushTimer = nil
		if l.down() == nil {
			l.upkeep.queue("flush", l.syncWritten, nil)
		}
	})
}

func (l *Log) stopTimer() {
	if l.flushTimer != nil {
		l.flushTimer.Stop()
		l.flushTimer = nil
	}
	if l.writeBackTimer != nil {
		l.writeBackTimer.Stop()
		l.writeBackTimer, l.writingBack = nil, false
	}
}
