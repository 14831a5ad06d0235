package storage

import (
	"math"
	"time"
)

// With LogConfig.RetainsFromWrite, a segment's age counts from its last write if that is later than
// its timestamps. Otherwise retention would delete a backfill of old events at its next check.
//
// The manifest has the time of each closed segment, and of an active one that is idle. If it has
// none that fits, the first retention check takes its own time and saves that. So a restart can
// delay a deletion once, and never hastens one.

// idleSegmentTime is how long an active segment is without a write before the manifest gets its
// time. A busy log thus needs no further write of its manifest.
const idleSegmentTime = time.Hour

// writeTimes keeps the times at which a log's segments were written.
type writeTimes struct{ log *Log }

// writeTime is a segment's entry in the manifest. The zero value is none.
type writeTime struct {
	ms      int64 // in Unix ms; the segment had no later write as long as it had this content
	content int64 // see contentOf
}

// contentOf identifies what a segment has, by its size and its last leader epoch. A truncation and
// new records can restore the size, but not the epoch.
func (w writeTimes) contentOf(g *segment) int64 {
	l := w.log
	return (g.size<<32 | int64(uint32(l.EpochAt(l.endOf(g)-1)))) & math.MaxInt64
}

// noteWrite precedes an append to the active segment.
func (w writeTimes) noteWrite() {
	l := w.log
	g, now := l.active, int64(0)
	if l.config.HasOwnDefaults {
		now = max(l.env.Loop.UnixMilli(), g.writtenMs, 1)
	}
	if g.writtenMs = now; g.size == 0 {
		g.firstWrittenMs = now
	}
}

// list has the next manifest take a segment's write time, if that is known.
func (w writeTimes) list(g *segment) {
	if g.writtenMs != 0 {
		g.listed = writeTime{g.writtenMs, w.contentOf(g)}
	}
}

// adopt dates a closed segment of an older release by its timestamps. That release would have
// deleted a backfill already. With the time of the upgrade, the log would grow to twice its size.
func (w writeTimes) adopt(g *segment, d *description) {
	if !w.log.manifest.stored.hasTimes && d.size != unsettled {
		g.writtenMs = max(d.maxTimestamp, 0)
	}
}

// load takes the times of the manifest for the segments that have not changed since.
func (w writeTimes) load() {
	for g := range w.log.segments.ends() {
		if g.listed.ms != 0 && g.listed.content == w.contentOf(g) {
			g.writtenMs = g.listed.ms
		}
	}
}

// save runs with each retention check, when the clock is confirmed.
func (w writeTimes) save() {
	l := w.log
	if !l.config.RetainsFromWrite || l.config.RetentionMs < 0 {
		return
	}
	now := max(l.env.Loop.UnixMilli(), 1)
	for g := range l.segments.ends() {
		isIdle := g != l.active || now-g.writtenMs >= idleSegmentTime.Milliseconds()
		switch {
		case g == l.active && g.size == 0:
			continue
		case g.writtenMs == 0:
			g.writtenMs = now
		case !isIdle || g.listed == writeTime{g.writtenMs, w.contentOf(g)}:
			continue
		}
		w.list(g)
		l.manifest.saveSoon()
	}
}

// lastWriteOf is the time of the last write to any of some segments; 0 if that is not known.
func lastWriteOf(all []*segment) (ms int64) {
	for _, g := range all {
		if g.writtenMs == 0 {
			return 0
		}
		ms = max(ms, g.writtenMs)
	}
	return ms
}

// retainedSince is the time from which retention.ms counts for a segment.
func (w writeTimes) retainedSince(g *segment, nowMs int64) int64 {
	switch {
	case !w.log.config.RetainsFromWrite:
		return g.newest()
	case g.writtenMs == 0:
		return max(g.maxTimestamp, nowMs)
	}
	return max(g.maxTimestamp, g.writtenMs)
}

// outlastsRetention reports whether the active segment's first batch has expired. Rolling by age
// compares timestamps, so a trickle of old ones would keep the segment and its first records for
// ever. After a restart only the timestamp is known, which may roll one segment early.
func (w writeTimes) outlastsRetention() bool {
	l := w.log
	g, c := l.active, &l.config
	if !c.RetainsFromWrite || c.RetentionMs < 0 || g.size == 0 {
		return false
	}
	age := l.env.Loop.UnixMilli() - max(g.firstTimestamp, g.firstWrittenMs)
	return age > max(c.RetentionMs, c.SegmentMs)
}
