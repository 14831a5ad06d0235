package storage

import "github.com/lockstep/lockstep/core/buggify"

const million = 1_000_000

// dirtyRange is the part of a log that has not been compacted, and may be.
type dirtyRange struct {
	log        *Log
	from, upTo int64 // a segment begins at upTo
	ratio      int64 // of the dirty bytes to all bytes below upTo, in millionths
}

// dirtyRangeOf ends the range before the first segment that reaches beyond the last stable offset,
// is active, is not synced yet, or is younger than min.compaction.lag.ms.
func dirtyRangeOf(l *Log) dirtyRange { return dirtyRangeBelow(l, l.active.base) }

// dirtyRangeBelow also ends the range before the first segment that reaches beyond a limit.
func dirtyRangeBelow(l *Log, limit int64) dirtyRange {
	d := dirtyRange{log: l, from: l.cleaned}
	if d.from < l.localStart || d.from > l.written {
		d.from = l.localStart
	}
	bound := min(l.LastStableOffset(), l.active.base, l.recoveryPoint, limit)
	now, lag := l.env.Loop.UnixMilli(), l.config.MinCompactionLagMs
	clean, dirty := int64(0), int64(0)
	for g, end := range l.segments.ends() {
		young := end > d.from && lag > 0 && g.maxTimestamp > now-lag
		if end > bound || g.cuts > 0 || g.file == nil || young {
			break
		}
		d.upTo = end
		if end > d.from {
			dirty += g.size
		} else {
			clean += g.size
		}
	}
	if dirty > 0 {
		d.ratio = max(dirty*million/(clean+dirty), 1)
	}
	return d
}

// isDue reports whether the range is large enough or old enough for a compaction (KIP-354).
func (d dirtyRange) isDue() bool {
	switch l := d.log; {
	case d.ratio == 0:
		return false
	case d.ratio > l.config.MinCleanableRatio || l.env.Buggify.Fires(buggify.CleanNow):
		return true
	}
	return d.isOverdue()
}

// isOverdue reports whether a record has waited for longer than max.compaction.lag.ms. A segment is
// as old as its first batch.
func (d dirtyRange) isOverdue() bool {
	l := d.log
	if l.config.MaxCompactionLagMs == Never {
		return false
	}
	oldest := int64(Never)
	for _, g := range l.segments.overlapping(d.from, d.upTo) {
		if g.hasFirst && g.firstTimestamp > 0 {
			oldest = min(oldest, g.firstTimestamp)
		}
	}
	return oldest < l.env.Loop.UnixMilli()-l.config.MaxCompactionLagMs
}

// learnAges reads the first timestamps of the segments that were written before the log was opened.
// It ignores errors, because the compaction will meet them again.
func (d dirtyRange) learnAges(done func(error)) {
	all := d.log.segments.overlapping(d.from, d.upTo)
	sequence(len(all), func(i int, next func(error)) {
		all[i].learnFirst(func(error) { next(nil) })
	}, done)
}
