package storage

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler"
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

// syncer makes a log's segments durable, and moves Log.synced and the recovery point. It also
// begins the fsyncs for flush.ms, for the write-back and for the log start (logstart.go).
type syncer struct {
	log          *Log
	unwritten    int64 // bytes written since the last sync
	writingBack  bool  // a sync behind the appends is under way, or its timer runs
	syncingStart bool  // see syncStart

	flushTimer     scheduler.Timer
	writeBackTimer scheduler.Timer
	steadyUntil    scheduler.Instant // see writeBackBytes
}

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
			l.env.Loop.AfterFunc(x.Delay(buggify.DelayedSync, 50*time.Millisecond),
				func() { l.syncer.syncWritten(next) })
			return
		}
		l.syncer.syncWritten(next)
	}, done)
}

// syncWritten makes durable all that is written now, whatever is written meanwhile.
func (y *syncer) syncWritten(done func(error)) {
	l := y.log
	j, end := newJob(l, nil, samePositions), l.written
	y.syncSegments(func(err error) {
		if j.check(err) == nil { // else some of it may have been truncated, and written anew
			y.noteSynced(end)
		}
		done(err)
	})
}

// syncSegments makes durable what the segments have on disk now, the oldest first, and their names.
func (y *syncer) syncSegments(done func(error)) {
	l := y.log
	if l.failure != nil { // its files may be closed
		done(l.failure)
		return
	}
	y.unwritten = 0
	all := y.unsynced()
	steps(done,
		func(next func(error)) {
			sequence(len(all), func(i int, next func(error)) { y.syncSegment(all[i], next) }, next)
		},
		func(next func(error)) { y.syncNames(all, next) })
}

// unsynced lists the segments that a loss of power may take something of, oldest first. Some of them may have left the log: if a
// loss of power undoes their removal they must have all, or the next segment would seem to follow a gap.
func (y *syncer) unsynced() (all []*segment) {
	l := y.log
	for _, s := range l.roller.unsettled {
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
func (y *syncer) syncSegment(g *segment, done func(error)) {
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
		if err == nil && y.log.failure != nil { // an overlapping fsync may have lost the pages
			err = ErrOffline
		}
		if err == nil {
			g.syncedWrites = max(g.syncedWrites, writes)
		}
		done(err)
	})
}

// syncNames makes the names of segments durable that the directory may not have yet.
func (y *syncer) syncNames(all []*segment, done func(error)) {
	l := y.log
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
func (y *syncer) noteSynced(end int64) {
	l := y.log
	l.assert(end <= l.commit.filed, "more is synced than the files have")
	l.synced = max(l.synced, end)
	l.recoveryPoint = max(l.recoveryPoint, y.settledTo())
}

// settledTo is where recovery may begin: in a segment that is not settled yet, or at the begin of the next one. Recovery
// trusts all segments before that, with their indexes.
//
// Counter-example to the log's end: all is synced, and the recovery point is there. The next batch begins a segment; its base is the
// recovery point. The power goes while the indexes of the segment before are written: recovery believes what is there of them.
func (y *syncer) settledTo() int64 {
	l := y.log
	point := min(l.synced, max(l.next-1, l.active.base))
	isOfLog := func(s settling) bool { return !s.seg.removed }
	if i := slices.IndexFunc(l.roller.unsettled, isOfLog); i >= 0 {
		point = min(point, l.roller.unsettled[i].end-1)
	}
	return point
}

// maybeWriteBack has the log synced behind its appends once there are enough of them.
func (y *syncer) maybeWriteBack() {
	l := y.log
	most := int64(l.env.Buggify.Threshold("storage/write-back-bytes", writeBackBytes))
	isDue := y.unwritten >= most
	isSteady := y.unwritten >= most/steadyPart && l.env.Loop.Now() < y.steadyUntil
	atOnce := isSteady || !isDue && l.env.Buggify.Fires(buggify.WriteBack)
	if !isDue && !atOnce || y.writingBack {
		return
	}
	y.writingBack = true
	if atOnce {
		y.writeBack()
		return
	}
	y.writeBackTimer = l.env.Loop.AfterFunc(writeBackDelay, func() {
		if y.writeBackTimer = nil; l.down() == nil {
			y.writeBack()
		}
	})
}

func (y *syncer) writeBack() {
	l := y.log
	l.upkeep.queueAs(passing, "write back", y.syncWritten, func(error) {
		y.writingBack, y.steadyUntil = false, l.env.Loop.Now().Add(writeBackDelay)
	})
}

// armFlush starts the clock of flush.ms at the first write after a sync.
func (y *syncer) armFlush() {
	l := y.log
	if l.config.FlushMs == Never || y.flushTimer != nil {
		return
	}
	y.flushTimer = l.env.Loop.AfterFunc(config.Duration(l.config.FlushMs, time.Millisecond), func() {
		y.flushTimer = nil
		if l.down() == nil {
			l.upkeep.queueAs(passing, "flush", y.syncWritten, nil)
		}
	})
}

func (y *syncer) stopTimers() {
	if y.flushTimer != nil {
		y.flushTimer.Stop()
		y.flushTimer = nil
	}
	if y.writeBackTimer != nil {
		y.writeBackTimer.Stop()
		y.writeBackTimer, y.writingBack = nil, false
	}
}
