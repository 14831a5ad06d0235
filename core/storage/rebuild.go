package storage

import (
	"math"

	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// mustRebuild says whether producer states are void after a truncation, and empties them if so.
func (l *Log) mustRebuild() bool {
	if !l.keepProducers || l.producers.isEmpty() && !l.rebuilding && !l.incomplete.is {
		return false
	}
	if !l.rebuilding {
		l.remembered = l.producers.sorted()
	}
	l.remembered = knownBelow(l.remembered, l.next)
	l.producers.clear()
	l.rebuilding, l.missed = true, nil
	return true
}

// queueRebuild reads the producer states back from the newest snapshot and the log behind it; what
// is appended meanwhile is added at the end. A segment that begins where the log was cut gets a snapshot as if it had been rolled there.
//
// Counter-example without that: retention takes the segments before it, and their snapshots. At the next truncation nothing is left from which to
// read the states back, and a batch that comes again is written again.
func (l *Log) queueRebuild(done func(error)) {
	j, upTo := newJob(l, nil, samePositions), l.next
	l.pipeline.queueAlone("rebuild producers", func(next func(error)) {
		if j.isStale() {
			next(nil) // another truncation came: its rebuild waits behind this
			return
		}
		start := min(upTo, l.highWatermark)
		if l.incomplete.is {
			start = min(start, l.incomplete.from) // a later snapshot would not correct the indexes
		}
		l.loadProducers(start, upTo, nil, func(p producers, err error) {
			if err != nil || j.isStale() {
				next(err)
				return
			}
			invariant.Check(l.rebuilding && len(l.producers.states) == 0,
				"%s: a rebuild replaces live producer state", l.partition)
			p.recall(l.remembered, max(l.segments.first().base, p.replayed.skippedTo))
			var snapshot []byte
			if l.segments.floor(upTo).base == upTo && p.replayed.isComplete() {
				snapshot = marshalSnapshot(p.sorted())
			}
			reindexed := l.onReplayed(&p.replayed, upTo)
			l.adoptProducers(p)
			steps(next,
				func(next func(error)) { l.incomplete.saveMark(l, next) },
				func(next func(error)) {
					sequence(len(reindexed), func(i int, next func(error)) {
						l.rewriteAborted(reindexed[i], next)
					}, next)
				},
				func(next func(error)) { l.incomplete.removeMarks(l, next) },
				func(next func(error)) { l.writeSnapshot(upTo, snapshot, next) },
				func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
				l.manifest.save)
		})
	}, done)
}

// reindexMissed has the next rebuild index the abort markers that were appended during an
// unfinished one, if a truncation keeps any batch of that time.
//
// Counter-example without it: 1. A cut at 2 begins a rebuild. 2. An abort marker is appended at 3,
// and waits in missed. 3. A cut at 4 begins another rebuild, which replays the marker but takes it
// for indexed. 4. read_committed consumers get the aborted records.
func (l *Log) reindexMissed() {
	if len(l.missed) == 0 {
		return
	}
	x, from := &l.incomplete, record.Batch(l.missed[0]).BaseOffset()
	if from < l.next && (!x.is || from < x.from) {
		x.is, x.from = true, from
	}
}

func (l *Log) adoptProducers(p producers) {
	p.guards = l.producers.guards // none is given twice
	p.forgotten = l.producers.forgotten
	l.env.State.Main(statelimit.Producers).Touch()
	l.producers, l.rebuilding = p, false
	for _, b := range l.missed {
		l.applyToProducers(b)
	}
	l.missed, l.remembered = nil, nil
	if l.env.Buggify.Costly() {
		l.checkDerived()
	}
}

// loadProducers derives the producer states at offset upTo from the disk: those of the last readable
// snapshot that is not beyond start, and the batches from there on, whose aborted transactions it tells of. start is not beyond
// the high watermark: a snapshot does not have the transactions that ended, which stay unstable until their markers are replicated.
func (l *Log) loadProducers(start, upTo int64, aborted func(AbortedTxn), done func(producers, error)) {
	p := producers{states: map[int64]*ProducerState{}}
	l.beginReplay(&p, start, func(err error) {
		if err != nil {
			done(p, err)
			return
		}
		first := l.segments.first().base
		if l.env.MayExpire() {
			p.expire(l.env.Loop.UnixMilli(), l.config.ProducerIDExpirationMs)
		}
		l.walkProducers(&p, upTo, func(b record.Batch) {
			t, ok := p.update(b)
			if ok && aborted != nil {
				aborted(t)
			}
			if ok && l.incomplete.is {
				p.replayed.aborted = append(p.replayed.aborted, t)
			}
		}, func(err error) {
			if err == nil && l.segments.first().base != first { // segments went meanwhile, perhaps unread
				invariant.Check(aborted == nil, "%s: segments are deleted while it opens", l.partition)
				l.loadProducers(start, upTo, nil, done)
				return
			}
			done(p, err)
		})
	})
}

// beginReplay gives p the last snapshot up to an offset, and the offset from which to walk.
func (l *Log) beginReplay(p *producers, upTo int64, done func(error)) {
	l.loadSnapshot(upTo, func(from int64, all []ProducerState, err error) {
		p.load(all)
		// A full disk did not wait, or a crash came before the snapshot was deleted as well.
		if first := l.segments.first().base; from < first {
			p.forgetOpen()
			from = first
		}
		p.replayed.from = from
		done(err)
	})
}

// loadSnapshot reads the last good snapshot that is not beyond upTo, and its offset; without one the log's first base.
func (l *Log) loadSnapshot(upTo int64, done func(from int64, all []ProducerState, err error)) {
	at := int64(-1)
	for _, s := range l.snapshots {
		if s <= upTo {
			at = s
		}
	}
	if at < 0 {
		done(l.segments.first().base, nil, nil)
		return
	}
	l.readSnapshot(at, func(content []byte, all []ProducerState, err error) {
		if err == nil && content == nil {
			l.loadSnapshot(upTo, done)
			return
		}
		done(at, all, err)
	})
}

// segmentEnd is where a segment's offsets end: for the last one, open.
func (l *Log) segmentEnd(g *segment) int64 {
	if after := l.segments.after(g); after != nil {
		return after.base
	}
	return math.MaxInt64
}
