package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// indexesKept is how many inactive segments keep their indexes in memory.
const indexesKept = 4

// settling is a segment that takes no more batches and is not settled yet.
type settling struct {
	seg *segment
	end int64 // where the next one begins

	hasSnapshot bool // the roll has taken one, which settle writes
}

// roll begins a new segment at the next offset. Appends go on as soon as its file is there: the old one is settled behind them, so the
// last segments, not the last alone, may have bytes that a power loss takes away.
func (l *Log) roll() {
	if l.env.Buggify.Costly() {
		l.checkDerived()
	}
	l.queueDeferredEpochs(nil)
	old := l.active
	old.seal()
	old.stored = false
	l.activate(newSegment(l.next, l.env.Loop.UnixMilli()))
	seg, snapshot := l.active, l.takeSnapshot()
	l.noteSnapshot()
	l.unsettled = append(l.unsettled, settling{old, seg.base, snapshot != nil})
	l.pipeline.queueTask("roll", func(done func(error)) {
		l.openNext(seg, func(err error) {
			l.upkeep.queue("settle", func(done func(error)) { l.settle(old, seg, snapshot, done) }, nil)
			l.upkeep.catchUp(func() { done(err) })
		})
	}, nil)
	l.emit(event.SegmentRolled, seg.base)
}

// openNext makes the file of a new segment, unless a truncation has taken it meanwhile.
func (l *Log) openNext(seg *segment, done func(error)) {
	if seg.removed {
		done(nil)
		return
	}
	l.openSegment(seg, done)
}

// settle makes all durable of a segment that seg follows: its batches, its indexes, and the producers' states at its end. Then
// recovery need not look at it again.
func (l *Log) settle(old, seg *segment, snapshot []byte, done func(error)) {
	j := newJob(l, old, samePositions)
	if seg.removed {
		snapshot = nil
	}
	steps(done,
		func(next func(error)) { l.syncSealed(old, next) },
		func(next func(error)) { l.writeSnapshot(seg.base, snapshot, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		func(next func(error)) { l.onSettled(old, seg, j.isStale()); l.manifest.save(next) })
}

// syncSealed makes a segment and its index files durable. A truncation may have taken it, with its own disk operations waiting behind this.
func (l *Log) syncSealed(g *segment, done func(error)) {
	if g.removed {
		done(nil)
		return
	}
	steps(done,
		func(next func(error)) { l.syncSegment(g, next) },
		func(next func(error)) { l.writeIndexes(g, next) },
		func(next func(error)) { l.rewriteAborted(g, next) })
}

func (l *Log) onSettled(old, seg *segment, isStale bool) {
	l.unsettled = slices.DeleteFunc(l.unsettled, func(s settling) bool { return s.seg == old })
	old.named, seg.named = true, seg.file != nil
	if isStale { // then what lies there now was written since
		l.noteSynced(l.synced)
		l.syncStart() // old may be the active segment again
		return
	}
	l.noteSynced(min(seg.base, l.written))
}

// isUnsettled reports whether a segment that takes no more batches is yet to be settled.
func (l *Log) isUnsettled(g *segment) bool {
	return slices.ContainsFunc(l.unsettled, func(s settling) bool { return s.seg == g })
}

// activate puts a segment at the log's end.
func (l *Log) activate(seg *segment) {
	l.segments.tree.ReplaceOrInsert(seg)
	l.active = seg
	seg.jitterMs = l.drawJitter()
	if l.env.Buggify.Fires(buggify.TinySegment) {
		seg.limit = int64(l.env.Buggify.Pick(buggify.TinySegment, 4096))
	}
	l.dropOldIndexes()
	l.countSegments()
}

// drawJitter is by how much earlier than segment.ms a new segment rolls.
func (l *Log) drawJitter() int64 {
	most := min(l.config.SegmentJitterMs, l.config.SegmentMs)
	if most <= 0 {
		return 0
	}
	if l.jitter == nil {
		l.jitter = l.env.Rand("storage/jitter/" + l.dir)
	}
	return l.jitter.Int64N(most)
}

// dropOldIndexes keeps memory bounded; a cold read loads an index again.
func (l *Log) dropOldIndexes() {
	kept, most := 0, l.env.Buggify.Threshold("storage/indexes-kept", indexesKept)
	if l.env.Buggify.Fires(buggify.IndexEvicted) {
		kept = most
	}
	l.segments.tree.Descend(func(g *segment) bool {
		if g != l.active && g.indexed && g.stored {
			if kept++; kept > most {
				g.evictIndex()
			}
		}
		return kept <= most
	})
}

// writeIndexes writes a segment's index files.
func (l *Log) writeIndexes(g *segment, done func(error)) {
	l.writeIndexesAs(g, "", func(err error) { g.stored = err == nil; done(err) })
}

// writeIndexesAs writes them under names that have another suffix behind their own.
func (l *Log) writeIndexesAs(g *segment, suffix string, done func(error)) {
	write := func(own string, sum *uint32, content []byte, next func(error)) {
		*sum = checksum(content)
		rewriteFile(l.env.Disk, l.pathOf(g.base, own, suffix), content, next)
	}
	steps(done,
		func(next func(error)) { write(indexSuffix, &g.sums.index, g.index.marshal(), next) },
		func(next func(error)) { write(timeIndexSuffix, &g.sums.times, g.times.marshal(), next) })
}

// takeSnapshot is the content of a producer snapshot at the next offset, nil for none.
func (l *Log) takeSnapshot() []byte {
	if !l.keepProducers || l.rebuilding || l.incomplete.is {
		return nil
	}
	if l.LacksProducers() {
		return nil // the next start would take an empty snapshot for the leader's
	}
	return marshalSnapshot(l.producers.sorted())
}

// openSegment opens, or creates, a segment's file.
func (l *Log) openSegment(g *segment, done func(error)) {
	l.env.Disk.Open(l.pathOf(g.base, logSuffix), func(f disk.File, size int64, err error) {
		if err != nil {
			done(err)
			return
		}
		g.file = f
		if size > 0 {
			f.Truncate(0, done)
			return
		}
		done(nil)
	})
}

// queueEpochs makes the epoch checkpoint durable before anything that is appended from here on.
func (l *Log) queueEpochs() {
	l.epochsBehind = false
	if l.epochsQueued {
		last := len(l.pipeline.tasks) - 1
		if last >= 0 && l.pipeline.tasks[last].what == epochsTask && l.pipeline.tasks[last].after == l.pipeline.appended {
			return // the one that waits will write this too
		}
	}
	l.epochsQueued = true
	l.pipeline.queueTask(epochsTask, func(done func(error)) {
		l.epochsQueued = false
		l.writeEpochs(done)
	}, nil)
}

const epochsTask = "epochs"

func (l *Log) writeEpochs(done func(error)) {
	if l.tier.restarts > 0 { // the epochs in memory are not those of the segments on disk
		done(nil)
		return
	}
	l.writeEpochFile(l.epochs, done)
}
