package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
)

// thenDeleteCopied returns a callback that applies local retention, and then calls done.
func (l *Log) thenDeleteCopied(done func(error)) func(error) {
	return func(err error) {
		if err != nil || !l.config.Tiered || l.down() != nil {
			done(err)
			return
		}
		l.deleteCopied(done)
	}
}

// deleteCopied deletes the segments that the remote store has and local retention does not keep.
//
// Each needs a producer snapshot at its end first, because a crash may leave any of these ends as
// the local start. Counter-example: a transaction begins in a deleted segment and is still open.
// After a restart the log would date it from its first batch on disk, and its abort marker would
// not cover the remote batches.
func (l *Log) deleteCopied(done func(error)) {
	l.noteSizes()
	if upTo := l.LocallyExpiredUpTo(); upTo > l.tier.copiedUpTo && l.tier.onExpired != nil {
		l.tier.onExpired(upTo)
	}
	gone, ends := l.locallyExpired()
	if l.isFull() && l.freeCopied(gone, ends, done) {
		return
	}
	if len(gone) == 0 || l.tier.preparing {
		l.rollExpired()
		done(nil)
		return
	}
	l.tier.preparing = true
	generation := l.generation
	l.ensureSnapshots(ends, func(err error) {
		l.tier.preparing = false
		if err != nil || generation != l.generation { // closed, changed, or failed: see OnFailure
			done(nil)
			return
		}
		l.deleteCopiedBelow(ends[len(ends)-1], done)
	})
}

// deleteCopiedBelow decides again, because the copied offset and the configuration may have changed
// while the snapshots up to limit were prepared.
func (l *Log) deleteCopiedBelow(limit int64, done func(error)) {
	gone, ends := l.locallyExpired()
	n, _ := slices.BinarySearch(ends, limit+1)
	if n == 0 || !l.config.Tiered || l.down() != nil {
		done(nil)
		return
	}
	l.queueDeletion(l.dropCopied(gone[:n]), gone[:n], done)
	l.rollExpired()
}

// freeCopied deletes segments on a full disk, as far as that needs no write. It reports whether
// there were any; only then it calls done.
func (l *Log) freeCopied(gone []*segment, ends []int64, done func(error)) bool {
	n := len(gone)
	for n > 0 && l.keepProducers && !slices.Contains(l.snapshots, ends[n-1]) {
		n--
	}
	all := slices.Concat(l.leaving, gone[:n])
	if len(all) == 0 || slices.ContainsFunc(all, func(g *segment) bool { return !l.isSettled(g) }) {
		return false
	}
	if n > 0 {
		l.dropCopied(gone[:n])
	}
	l.deleteAtOnce(l.segments.first().base, all, done)
	return true
}

// dropCopied takes the oldest segments out of the log and moves the local start to their end.
func (l *Log) dropCopied(gone []*segment) (start int64) {
	start = l.detach(gone)
	invariant.Check(start <= max(l.tier.copiedUpTo, l.localStart) && start <= l.highWatermark,
		"%s: local retention deletes up to %d; copied up to %d, high watermark %d",
		l.partition, start, l.tier.copiedUpTo, l.highWatermark)
	if start > l.localStart {
		l.localStart = start
		l.emit(event.LocalStartMoved, start)
	}
	return start
}

// locallyExpired is the oldest segments that need not stay on disk, and where each ends.
func (l *Log) locallyExpired() (gone []*segment, ends []int64) {
	after := l.segments.certain()
	for g, end := range l.segments.ends() {
		after -= g.certain()
		isCopied := end <= min(l.tier.copiedUpTo, l.highWatermark)
		isExpired := end <= l.localStart || isCopied && l.exceedsLocalRetention(g, after)
		if !isExpired || !l.isSettled(g) {
			break
		}
		gone, ends = append(gone, g), append(ends, end)
	}
	return gone, ends
}

// LocallyExpiredUpTo returns up to where local retention would delete segments that are copied.
func (l *Log) LocallyExpiredUpTo() int64 {
	upTo, after := l.localStart, l.segments.certain()
	for g, end := range l.segments.ends() {
		if after -= g.certain(); g == l.active || !l.exceedsLocalRetention(g, after) {
			break
		}
		upTo = max(upTo, end)
	}
	return upTo
}

// sighting is when a retention check first saw a segment at its size.
type sighting struct {
	size int64
	at   scheduler.Instant
}

func (l *Log) noteSizes() {
	for g := range l.segments.ends() {
		if g.seen.size != g.size {
			g.seen = sighting{g.size, l.env.Loop.Now()}
		}
	}
}

// localAgeMs is the age of a segment's newest record, but at least the time for which the segment
// has not grown. Otherwise one timestamp in the future would keep all later segments on disk
// (KAFKA-20609).
func (l *Log) localAgeMs(g *segment) int64 {
	age := l.env.Loop.UnixMilli() - g.newest()
	if g.size > 0 && g.seen.size == g.size {
		age = max(age, l.env.Loop.Now().Sub(g.seen.at).Milliseconds())
	}
	return age
}

// exceedsLocalRetention reports whether a segment with so many bytes after it is to leave the disk.
func (l *Log) exceedsLocalRetention(g *segment, after int64) bool {
	c, age := &l.config, l.localAgeMs(g)
	exceeds := func(bytes, ms int64) bool { return bytes >= 0 && after >= bytes || ms >= 0 && age > ms }
	return l.isFull() || exceeds(c.LocalRetentionBytes, c.LocalRetentionMs) ||
		exceeds(c.RetentionBytes, c.RetentionMs)
}

// rollExpired closes the active segment if it is the only one and exceeds local retention. The
// leader copies only closed segments.
func (l *Log) rollExpired() {
	g := l.active
	if g == l.segments.first() && g.size > 0 && l.next == l.highWatermark && l.isSteady() &&
		l.exceedsLocalRetention(g, 0) {
		l.roll()
	}
}
