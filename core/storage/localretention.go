package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
)

// thenDeleteCopied returns a callback that applies local retention, and then calls done.
func (r *retention) thenDeleteCopied(done func(error)) func(error) {
	return func(err error) {
		if err != nil || !r.log.config.Tiered || r.log.down() != nil {
			done(err)
			return
		}
		r.deleteCopied(done)
	}
}

// deleteCopied deletes the segments that the remote store has and local retention does not keep.
//
// Each needs a producer snapshot at its end first, because a crash may leave any of these ends as
// the local start. Counter-example: a transaction begins in a deleted segment and is still open.
// After a restart the log would date it from its first batch on disk, and its abort marker would
// not cover the remote batches.
func (r *retention) deleteCopied(done func(error)) {
	l := r.log
	r.noteSizes()
	if upTo := l.LocallyExpiredUpTo(); upTo > l.tier.copiedUpTo && r.onExpired != nil {
		r.onExpired(upTo)
	}
	gone, ends := r.locallyExpired()
	if l.isFull() && r.freeCopied(gone, ends, done) {
		return
	}
	if len(gone) == 0 || r.isPreparing {
		r.rollExpired()
		done(nil)
		return
	}
	r.isPreparing = true
	j := newJob(l, nil, samePositions)
	r.ensureSnapshots(ends, func(err error) {
		r.isPreparing = false
		if j.check(err) != nil { // the next check decides
			done(nil)
			return
		}
		r.deleteCopiedBelow(ends[len(ends)-1], done)
	})
}

// deleteCopiedBelow decides again, because the copied offset and the configuration may have changed
// while the snapshots up to limit were prepared.
func (r *retention) deleteCopiedBelow(limit int64, done func(error)) {
	gone, ends := r.locallyExpired()
	n, _ := slices.BinarySearch(ends, limit+1)
	if n == 0 || !r.log.config.Tiered || r.log.down() != nil {
		done(nil)
		return
	}
	r.queueDeletion(r.dropCopied(gone[:n]), gone[:n], done)
	r.rollExpired()
}

// freeCopied deletes segments on a full disk, as far as that needs no write. It reports whether
// there were any; only then it calls done.
func (r *retention) freeCopied(gone []*segment, ends []int64, done func(error)) bool {
	l := r.log
	n := len(gone)
	for n > 0 && l.keepProducers && !slices.Contains(l.snapshots.offsets, ends[n-1]) {
		n--
	}
	all := slices.Concat(r.leaving, gone[:n])
	if len(all) == 0 || slices.ContainsFunc(all, func(g *segment) bool { return !l.isSettled(g) }) {
		return false
	}
	if n > 0 {
		r.dropCopied(gone[:n])
	}
	r.deleteAtOnce(l.segments.first().base, all, done)
	return true
}

// dropCopied takes the oldest segments out of the log and moves the local start to their end.
func (r *retention) dropCopied(gone []*segment) (start int64) {
	l := r.log
	start = r.detach(gone)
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
func (r *retention) locallyExpired() (gone []*segment, ends []int64) {
	l := r.log
	after := l.segments.certain()
	for g, end := range l.segments.ends() {
		after -= g.certain()
		isCopied := end <= min(l.tier.copiedUpTo, l.highWatermark)
		isExpired := end <= l.localStart || isCopied && r.exceedsLocalRetention(g, after)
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
		if after -= g.certain(); g == l.active || !l.retention.exceedsLocalRetention(g, after) {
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

func (r *retention) noteSizes() {
	for g := range r.log.segments.ends() {
		if g.seen.size != g.size {
			g.seen = sighting{g.size, r.log.env.Loop.Now()}
		}
	}
}

// localAgeMs is the age of a segment's newest record, but at least the time for which the segment
// has not grown. Otherwise one timestamp in the future would keep all later segments on disk
// (KAFKA-20609). The age is for a limit, which may be the default of retention.ms.
func (r *retention) localAgeMs(g *segment, limitMs int64) int64 {
	now, since := r.log.env.Loop.UnixMilli(), g.newest()
	if limitMs == r.log.config.RetentionMs {
		since = r.log.writeTimes.retainedSince(g, now)
	}
	age := now - since
	if g.size > 0 && g.seen.size == g.size {
		age = max(age, r.log.env.Loop.Now().Sub(g.seen.at).Milliseconds())
	}
	return age
}

// exceedsLocalRetention reports whether a segment with so many bytes after it is to leave the disk.
func (r *retention) exceedsLocalRetention(g *segment, after int64) bool {
	c := &r.log.config
	exceeds := func(bytes, ms int64) bool {
		return bytes >= 0 && after >= bytes || ms >= 0 && r.localAgeMs(g, ms) > ms
	}
	return r.log.isFull() || exceeds(c.LocalRetentionBytes, c.LocalRetentionMs) ||
		exceeds(c.RetentionBytes, c.RetentionMs)
}

// rollExpired closes the active segment if it is the only one and exceeds local retention. The
// leader copies only closed segments.
func (r *retention) rollExpired() {
	l := r.log
	g := l.active
	if g == l.segments.first() && g.size > 0 && l.next == l.highWatermark && l.isSteady() &&
		r.exceedsLocalRetention(g, 0) {
		l.roller.roll()
	}
}
