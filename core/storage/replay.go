package storage

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/record"
)

// A log derives its producer states from its batches at the start and after a truncation. If some
// of these are corrupt, it skips them, and derives the states again after their repair.

// replay is one walk through the batches on disk.
type replay struct {
	stopAt    int64 // the walk ends before a batch that exceeds this offset; 0: none
	stoppedAt int64 // the base offset of that batch; 0: it has met none
	from      int64
	skippedTo int64        // an offset after all corrupt batches that it has skipped; 0: none
	aborted   []AbortedTxn // that it has met, if the log's states were incomplete

	markers map[int64]int64 // by producer id: the offset of the last marker that it has met
}

func (r *replay) isComplete() bool { return r.skippedTo == 0 }

// incomplete says that the producer states lack corrupt batches. The log then writes no snapshot.
type incomplete struct {
	is         bool
	from       int64   // the transaction index may be wrong for the markers from this offset on
	marks      []int64 // see reindexmark.go
	isWatched  bool
	isAccepted bool          // see AcceptIncompleteProducers
	backoff    time.Duration // before the next replay
}

// AcceptIncompleteProducers says whether the log serves idempotent producers and read_committed
// consumers although its producer states lack corrupt batches. That can duplicate records and expose
// aborted ones, so it is only for defaults.profile=kafka and a log that no replica can repair.
func (l *Log) AcceptIncompleteProducers(isAccepted bool) { l.incomplete.isAccepted = isAccepted }

// walkProducers is walk for the replay of p. A repair leaves a gap for corrupt batches below the
// log start offset. A marker may have been there, so no transaction stays open across such a gap.
// Compaction makes gaps too, but only within transactions whose markers are committed.
func (u *rebuilder) walkProducers(
	p *producers, upTo int64, visit func(record.Batch), done func(error),
) {
	l := u.log
	r := &p.replayed
	next := r.from
	reach := func(offset int64) {
		if next < min(offset, l.logStart) && r.isComplete() {
			p.forgetOpen()
		}
	}
	u.walk(r, upTo, func(b record.Batch) {
		reach(b.BaseOffset())
		next = b.NextOffset()
		visit(b)
	}, func(err error) {
		reach(min(cmp.Or(r.stoppedAt, upTo), upTo))
		done(err)
	})
}

// walk visits the valid batches on disk that lie in [r.from, upTo), in order.
func (u *rebuilder) walk(r *replay, upTo int64, visit func(b record.Batch), done func(error)) {
	l := u.log
	if r.from >= upTo {
		done(nil)
		return
	}
	all := l.segments.overlapping(r.from, upTo)
	sequence(len(all), func(i int, next func(error)) {
		g := all[i]
		w := &segmentReplay{log: l, replay: r, seg: g, upTo: min(upTo, l.segmentEnd(g)), visit: visit}
		if g.removed || g.file == nil {
			next(nil)
			return
		}
		l.withIndex(g, func(err error) {
			if err != nil {
				next(err)
				return
			}
			w.scan(g.index.lookup(r.from-g.base), g.base, next)
		})
	}, done)
}

// segmentReplay is the part of a replay in one segment.
type segmentReplay struct {
	log    *Log
	replay *replay
	seg    *segment
	upTo   int64
	visit  func(b record.Batch)

	held    record.Batch // it follows a gap, and waits for its successor to confirm its offset
	heldPos int64
}

// scan continues at a position whose batch begins at the offset next or later.
func (w *segmentReplay) scan(pos, next int64, done func(error)) {
	l, g, j := w.log, w.seg, newJob(w.log, nil, samePositions)
	if g.removed || g.file == nil {
		done(nil)
		return
	}
	check := NewSegmentCheck(next, w.upTo, nil)
	check.identity = g.identity()
	visit := func(b record.Batch, at int64) bool {
		if w.release(at); w.replay.stopAt > 0 && b.NextOffset() > w.replay.stopAt {
			w.replay.stoppedAt = b.BaseOffset()
			return false
		}
		if b.NextOffset() > w.replay.from && b.BaseOffset() > next {
			w.held, w.heldPos = producerPart(b), at
		} else if b.NextOffset() > w.replay.from {
			w.visit(b)
		}
		next = b.NextOffset()
		return true
	}
	c := checkedScan{file: g.reader(), check: check, pos: pos, end: g.size, visit: visit}
	l.scanChecked(c, func(r scanResult) {
		w.release(r.pos)
		switch {
		case r.err != nil && !isCorruption(r.err):
			done(r.err)
		case r.err == nil || r.next >= w.upTo || j.isStale():
			done(nil) // the bytes after upTo may not be written yet
		default:
			w.skip(r, done)
		}
	})
}

// release visits the held batch if it lies before a valid position.
func (w *segmentReplay) release(valid int64) {
	if w.held != nil && w.heldPos < valid {
		w.visit(w.held)
	}
	w.held = nil
}

// skip continues after an invalid batch, at the next one that the index knows.
func (w *segmentReplay) skip(r scanResult, done func(error)) {
	g := w.seg
	w.log.Suspect(g.base)
	pos := g.index.after(r.pos, g.size)
	if errors.Is(r.err, errForeign) {
		pos = g.size
	}
	w.replay.skippedTo = max(min(g.base+g.index.offsetAfter(pos), w.upTo), 1)
	if pos >= g.size {
		done(nil)
		return
	}
	w.scan(pos, r.next, done)
}

// onReplayed takes the result of a replay up to an offset. The first complete one after an
// incomplete one corrects the transaction indexes, and returns the segments whose files are stale.
func (u *rebuilder) onReplayed(r *replay, upTo int64) (stale []*segment) {
	l := u.log
	x := &l.incomplete
	if !x.is || upTo < x.from {
		x.from = upTo
	}
	if x.is && r.isComplete() {
		from := max(x.from, r.from)
		stale = l.segments.overlapping(from, upTo)
		for _, g := range stale {
			g.aborted.entries = slices.DeleteFunc(slices.Clone(g.aborted.entries),
				func(t AbortedTxn) bool { return t.LastOffset >= from })
			g.aborted.cut = true
		}
		for _, t := range r.aborted {
			if g := l.segments.floor(t.LastOffset); g != nil && t.LastOffset >= from {
				g.aborted.entries = append(g.aborted.entries, t)
				l.mayBeUnmarked = l.mayBeUnmarked || t.isUnmarked()
			}
		}
		x.backoff = 0
	}
	x.is, r.aborted, r.markers = !r.isComplete(), nil, nil
	u.replayAfterRepair()
	return stale
}

// replayAfterRepair derives incomplete producer states again once the log has no corrupt range.
func (u *rebuilder) replayAfterRepair() {
	l := u.log
	x := &l.incomplete
	if !x.is || x.isWatched || l.down() != nil {
		return
	}
	x.isWatched = true
	l.env.Loop.AfterFunc(x.backoff, func() {
		l.inspector.whenIdle(func() {
			x.isWatched = false
			if x.is && len(l.corruption.current()) == 0 && l.isSteady() && !l.IsRewriting() &&
				u.begin() {
				x.backoff = min(2*x.backoff+inspectionRetry, time.Minute)
				u.queue(nil)
			}
			u.replayAfterRepair()
		})
	})
}
