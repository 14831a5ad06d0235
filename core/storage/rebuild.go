package storage

import (
	"math"

	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// rebuilder derives a log's producer states from the disk: at the start, after a truncation and
// after a repair (replay.go).
type rebuilder struct {
	log        *Log
	isRunning  bool            // the states are void until it ends
	remembered []ProducerState // until then: what was known of them, see recall
	missed     [][]byte        // copies of the headers (and markers) of batches appended meanwhile
}

// begin says whether producer states are void after a truncation, and empties them if so.
func (u *rebuilder) begin() bool {
	l := u.log
	if !l.keepProducers || l.producers.isEmpty() && !u.isRunning && !l.incomplete.is {
		return false
	}
	exactFrom := int64(math.MaxInt64) // the missed batches may have a marker
	if !u.isRunning {
		u.remembered, exactFrom = l.producers.sorted(), l.producers.replayed.skippedTo
	}
	u.remembered = knownBelow(u.remembered, exactFrom, l.next)
	l.producers.clear()
	u.isRunning, u.missed = true, nil
	return true
}

// queue reads the producer states back from the newest snapshot and the log behind it; what
// is appended meanwhile is added at the end. A segment that begins where the log was cut gets a snapshot as if it had been rolled there.
//
// Counter-example without that: retention takes the segments before it, and their snapshots. At the next truncation nothing is left from which to
// read the states back, and a batch that comes again is written again.
func (u *rebuilder) queue(done func(error)) {
	l := u.log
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
		u.load(start, upTo, nil, func(p producers, err error) {
			if err != nil || j.isStale() {
				next(err)
				return
			}
			invariant.Check(u.isRunning && len(l.producers.states) == 0,
				"%s: a rebuild replaces live producer state", l.partition)
			u.recall(&p, upTo)
			var snapshot []byte
			if l.segments.floor(upTo).base == upTo && p.replayed.isComplete() {
				snapshot = marshalSnapshot(p.sorted())
			}
			reindexed := u.onReplayed(&p.replayed, upTo)
			u.adopt(p)
			steps(next,
				func(next func(error)) { l.incomplete.saveMark(l, next) },
				func(next func(error)) {
					sequence(len(reindexed), func(i int, next func(error)) {
						l.rewriteAborted(reindexed[i], next)
					}, next)
				},
				func(next func(error)) { l.incomplete.removeMarks(l, next) },
				func(next func(error)) { l.snapshots.write(upTo, snapshot, next) },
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
func (u *rebuilder) reindexMissed() {
	l := u.log
	if len(u.missed) == 0 {
		return
	}
	x, from := &l.incomplete, record.Batch(u.missed[0]).BaseOffset()
	if from < l.next && (!x.is || from < x.from) {
		x.is, x.from = true, from
	}
}

func (u *rebuilder) adopt(p producers) {
	l := u.log
	p.guards = l.producers.guards // none is given twice
	p.forgotten = l.producers.forgotten
	p.keepWatched(u.remembered)
	l.env.State.Main(statelimit.Producers).Touch()
	l.producers, u.isRunning = p, false
	for _, b := range u.missed {
		l.applyToProducers(b)
	}
	u.missed, u.remembered = nil, nil
	if l.env.Buggify.Costly() {
		l.checkDerived()
	}
}

// load derives the producer states at offset upTo from the disk: those of the last readable
// snapshot that is not beyond start, and the batches from there on, whose aborted transactions it tells of. start is not beyond
// the high watermark: a snapshot does not have the transactions that ended, which stay unstable until their markers are replicated.
func (u *rebuilder) load(start, upTo int64, aborted func(AbortedTxn), done func(producers, error)) {
	l := u.log
	p := producers{states: map[int64]*ProducerState{}}
	p.replayed.markers = map[int64]int64{}
	u.beginReplay(&p, start, func(err error) {
		if err != nil {
			done(p, err)
			return
		}
		first := l.segments.first().base
		if l.env.MayExpire() && !l.config.HasOwnDefaults {
			p.expire(l.env.Loop.UnixMilli(), l.config.ProducerIDExpirationMs, l.silence.isLong)
		}
		visit := func(b record.Batch) {
			t, ok := p.replay(b)
			if ok && aborted != nil {
				aborted(t)
			}
			if ok && l.incomplete.is {
				p.replayed.aborted = append(p.replayed.aborted, t)
			}
		}
		end := func(err error) {
			if err == nil && l.segments.first().base != first { // segments went meanwhile, perhaps unread
				invariant.Check(aborted == nil, "%s: segments are deleted while it opens", l.partition)
				u.load(start, upTo, nil, done)
				return
			}
			done(p, err)
		}
		steps(end,
			func(next func(error)) { u.walkProducers(&p, upTo, visit, next) },
			func(next func(error)) { u.endCompacted(&p, upTo, next) })
	})
}

// beginReplay gives p the last snapshot up to an offset, and the offset from which to walk.
func (u *rebuilder) beginReplay(p *producers, upTo int64, done func(error)) {
	l := u.log
	l.snapshots.load(upTo, func(from int64, all []ProducerState, err error) {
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

// segmentEnd is where a segment's offsets end: for the last one, open.
func (l *Log) segmentEnd(g *segment) int64 {
	if after := l.segments.after(g); after != nil {
		return after.base
	}
	return math.MaxInt64
}
