package tier

import (
	"slices"

	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// expirer deletes the remote segments that a leader's log does not need.
type expirer struct {
	t        *partition
	busy     bool
	disabled *disabling // nil: tiered storage is on, or the leader has not looked yet
}

// disabling is what a leader knew when it found tiered storage turned off.
type disabling struct {
	at     scheduler.Instant
	before int64 // the segments recorded before this offset of the metadata topic are to go
}

// Reasons for a deletion, as the log shows them.
const (
	belowLogStart = "below the log start offset"
	unfinished    = "its copy was not finished"
	turnedOff     = "remote.storage.enable is false"
	topicDeleted  = "the topic was deleted"
	resumed       = "its deletion had begun"
)

// next starts to delete if a segment is due.
func (e *expirer) next() {
	t := e.t
	if e.busy || t.m.marker.isPresent && !t.m.claims.mayDelete() { // a removal may write the marker
		return
	}
	start := t.replica.ReplicatedLogStart()
	if len(e.due(start)) == 0 {
		return
	}
	e.busy = true
	r := t.role
	// The objects must outlive each log start that points at them, also one that a restart finds.
	t.log().SaveLogStart(func(err error) {
		if err != nil || r != t.role || t.view() == nil {
			e.busy = false
			return
		}
		due := e.due(start)
		e.checkDue(due)
		t.m.shardOf(t.id).remove(due, func() bool { return r == t.role }, func(err error) {
			e.busy = false
			if err != nil {
				t.refreshSoon()
				return
			}
			t.runTasks()
		})
	})
}

// due returns the next segments to delete. All in-sync replicas have the log start offset start.
func (e *expirer) due(start int64) (all []verdict) {
	t := e.t
	off := e.confirmedDisabling()
	for _, s := range t.remote().segments {
		why := e.reason(s, start, off)
		if why != "" && t.m.isRemovable(s) && len(all) < t.m.removedAtOnce() {
			all = append(all, verdict{s, why})
		}
		if why == "" && s.End < t.log().LogStartOffset() && s.lastEpoch() <= t.role.epoch {
			t.refreshSoon() // the followers will report the log start with their next fetch
		}
	}
	return all
}

// reason returns why a segment is to be deleted, or "".
func (e *expirer) reason(s *segment, logStart int64, off *disabling) string {
	t := e.t
	switch {
	case s.State == remotelog.DeleteStarted:
		return resumed
	case s.lastEpoch() > t.role.epoch:
		return "" // this broker is deposed, and its successor has copied the segment
	case off != nil && s.recordedAt < off.before:
		return turnedOff
	case t.copier.attempt != nil && t.copier.attempt.segment.ID == s.ID:
		return ""
	case s.End < logStart:
		return belowLogStart
	case s.State == remotelog.CopyStarted && e.isReplaced(s):
		return unfinished
	}
	return ""
}

// isReplaced reports whether finished segments have all offsets of an unfinished one.
//
// Counter-example to deleting every unfinished segment of an earlier leader:
//  1. B becomes leader and reads that A's copy has started.
//  2. A finishes it. C reads that and deletes its local segment.
//  3. B deletes the copy, and loses its disk before it has made another.
func (e *expirer) isReplaced(s *segment) bool {
	from := max(s.Start, e.t.log().LogStartOffset())
	return s.End >= from && e.t.view().coveredFrom(from, isKept) > s.End
}

// confirmedDisabling returns which segments are to go because tiered storage is off, or nil. The
// leader waits until its followers have fetched again: a deposed leader might otherwise delete
// what its successor has copied after tiered storage was turned on again.
func (e *expirer) confirmedDisabling() *disabling {
	t := e.t
	segments := t.remote().segments
	if t.role.tiered || !t.topic.DeleteOnDisable || len(segments) == 0 {
		e.disabled = nil
		return nil
	}
	isKnown := func(s *segment) bool { return s.recordedAt < e.disabled.before }
	if e.disabled == nil || !slices.ContainsFunc(segments, isKnown) {
		e.disabled = &disabling{t.m.now(), t.m.shardOf(t.id).next}
	}
	if !t.replica.HasLedSince(e.disabled.at) {
		t.refreshSoon()
		return nil
	}
	return e.disabled
}
