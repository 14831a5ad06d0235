package tier

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// A replica deletes a local segment only after it has just read its records back from the store.
//
// Counter-example to trusting the leader: rsm.config.dir names a directory that the brokers do not
// share. The followers delete their segments, and the leader's disk has the only copy.
//
// Counter-example to trusting an earlier read: a segment stays on disk for days, and a lifecycle
// rule of the bucket archives its objects meanwhile.

// confirmation is the offsets [from, upTo) of a remote segment, which this broker has read back.
type confirmation struct {
	from, upTo int64
	at         scheduler.Instant
}

// confirmer is the state of a replica's read-backs.
type confirmer struct {
	dueUpTo     int64 // the last retention check wanted to delete up to here
	allowedUpTo int64 // see replica.Partition.OffloadableUpTo
	reading     bool
	deleting    int // deletions that wait for the disk
	// A local segment may need several read-backs in a row. The first must not expire before the
	// deletion, so the clock for confirmations stops until the local start moves.
	clock      scheduler.Instant
	localStart int64

	// A store may fail at the same byte for ever. Each download that gets no further than an earlier
	// one lengthens the pause before the next.
	failedAt int64
	repeats  int
	retryAt  scheduler.Instant
}

// onLocallyExpired runs in a retention check.
func (t *partition) onLocallyExpired(upTo int64) {
	t.confirmer.dueUpTo = upTo
	t.m.env.Loop.Defer(t.confirmCopies)
}

// confirmCopies tells the log which of its local records it may delete, and reads more back.
func (t *partition) confirmCopies() {
	if !t.role.tiered || t.m.stopped {
		return
	}
	c, log := &t.confirmer, t.log()
	if !c.reading && c.deleting == 0 {
		c.clock = t.m.now()
	}
	log.OnLocallyExpired(t.onLocallyExpired) // a move between directories replaces the log
	t.confirmNext(t.publishConfirmed())
}

// publishConfirmed sets and returns the log's copied offset.
func (t *partition) publishConfirmed() int64 {
	v, log := t.currentView(), t.log()
	upTo := log.LocalStartOffset()
	for before := int64(-1); v != nil && upTo > before; {
		before = upTo
		for _, s := range v.spans {
			if s.confirmed.from <= upTo && t.isConfirmed(s.segment) && isKept(s) {
				upTo = max(upTo, min(s.confirmed.upTo, s.end))
			}
		}
	}
	if t.m.env.Buggify.Costly() {
		t.checkCopied(upTo)
	}
	t.confirmer.allowedUpTo = t.replica.OffloadableUpTo(t.copiedAndDue(v), t.offload)
	upTo = min(upTo, t.confirmer.allowedUpTo)
	log.SetCopiedUpTo(upTo)
	return upTo
}

// copiedAndDue returns up to where the local records are copied and exceed local retention.
func (t *partition) copiedAndDue(v *view) int64 {
	log := t.log()
	if v == nil {
		return log.LocalStartOffset()
	}
	return min(log.LocallyExpiredUpTo(), v.coveredFrom(log.LocalStartOffset(), anySpan))
}

// offload reads back and deletes the local segments that a new copy or a barrier has made ready.
func (t *partition) offload() {
	if t.role.tiered && !t.m.stopped {
		t.confirmCopies()
		t.deleteConfirmed()
	}
}

func (t *partition) isConfirmed(s *segment) bool {
	return s.confirmed.upTo > 0 && t.confirmer.clock.Sub(s.confirmed.at) <= t.m.cfg.TaskInterval
}

// confirmNext reads back from an offset on, if that lets retention delete a local segment.
func (t *partition) confirmNext(from int64) {
	c, v := &t.confirmer, t.currentView()
	if c.reading || v == nil || t.m.now() < c.retryAt {
		return
	}
	if local := t.log().LocalStartOffset(); local != c.localStart {
		c.localStart, c.clock = local, t.m.now()
	}
	end := t.endOfDueSegment(from)
	if end <= from || v.coveredFrom(from, t.mayRead) < end {
		return
	}
	s := t.spanToRead(v, from)
	end, c.reading = min(end, s.end), true
	t.queueReadBack(s.segment, from, end, func(reached int64, err error) {
		c.reading = false
		t.onReadBack(s.segment, confirmation{from, reached, t.m.now()}, err)
	})
}

// endOfDueSegment returns the end of the local segment with an offset if it is to leave the disk,
// and else the offset.
func (t *partition) endOfDueSegment(offset int64) int64 {
	log := t.log()
	if t.confirmer.dueUpTo <= offset && !log.IsFull() {
		return offset
	}
	limit := min(log.LocallyExpiredUpTo(), log.HighWatermark(), t.confirmer.allowedUpTo)
	for _, s := range log.Segments() {
		if !s.Settled || s.End > limit {
			break
		}
		if s.End > offset {
			return s.End
		}
	}
	return offset
}

// mayRead accepts an unreadable copy after a pause, because an operator may have restored it.
func (t *partition) mayRead(s span) bool {
	return !s.doomed && t.m.now().Sub(s.failedAt) >= t.pauseAfter(s.failedReads)
}

func (t *partition) pauseAfter(failures int) time.Duration {
	return t.m.cfg.TaskInterval * time.Duration(min(failures, trialIntervals))
}

// spanToRead returns the latest of the copies of an offset that have failed least often.
func (t *partition) spanToRead(v *view, offset int64) (best span) {
	for _, s := range slices.Backward(v.spans) {
		if s.Start <= offset && offset < s.end && t.mayRead(s) &&
			(best.segment == nil || s.failedReads < best.failedReads) {
			best = s
		}
	}
	return best
}

func (t *partition) onReadBack(s *segment, read confirmation, err error) {
	switch c := &t.confirmer; {
	case !t.role.tiered || t.m.stopped:
	case err == nil:
		t.confirm(s, read)
		s.failedReads, c.repeats = 0, 0
		t.deleteConfirmed()
	case isOfObject(err):
		s.confirmed, s.failedReads, s.failedAt = confirmation{}, s.failedReads+1, t.m.now()
		t.runTasks() // a leader copies the records again
	case read.upTo > read.from:
		t.confirm(s, read)
		if read.upTo == c.failedAt {
			c.repeats++
			c.retryAt = t.m.now().Add(t.pauseAfter(c.repeats))
		}
		c.failedAt = read.upTo
		fallthrough
	default:
		t.refreshSoon()
	}
}

func (t *partition) confirm(s *segment, read confirmation) {
	if t.isConfirmed(s) && s.confirmed.upTo == read.from {
		read.from = s.confirmed.from
	}
	s.confirmed = read
}

// deleteConfirmed finishes the work of the last retention check. The next one may come too late for
// the confirmations.
func (t *partition) deleteConfirmed() {
	upTo, local := t.publishConfirmed(), t.log().LocalStartOffset()
	if end := t.endOfDueSegment(local); local < end && end <= upTo {
		t.confirmer.deleting++
		t.replica.DeleteOldSegments(func() { t.confirmer.deleting-- })
	}
	if t.role.tiered { // the deletion may have taken the log offline
		t.confirmNext(upTo)
	}
}
