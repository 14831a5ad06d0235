package tier

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// A gap is a range of offsets between the log start and the local start that no remote segment has.
// A new leader finds one if it was down while its predecessor deleted segments.

// gapCheck is the state of a leader's search for gaps.
type gapCheck struct {
	listing  bool
	reported int64 // the end of the last gap that the leader has left open
}

// findGap returns the first gap, or an empty range.
func (t *partition) findGap(v *view) (start, end int64) {
	local := t.log().LocalStartOffset()
	start = min(v.coveredFrom(t.log().LogStartOffset(), anySpan), local)
	return start, v.nextStart(start, local)
}

// closeGap moves the log start past offsets that no tier has. It needs evidence that the records
// are lost and not only their metadata: a log start never moves back.
func (t *partition) closeGap() {
	start, end := t.findGap(t.view())
	switch deleted := t.remote().deletedUpTo; {
	case start >= end || t.hasSuccessor():
	case deleted > start:
		t.skipGap(start, min(end, deleted), "their segments were deleted")
		t.closeGap()
	case start > t.log().LogStartOffset():
		t.reportGap(start, end)
	case !t.gap.listing:
		t.gap.listing = true
		t.listGap(t.role, start, end)
	}
}

// hasSuccessor reports whether a later leader has copied a segment. Its deletions are no evidence.
//
// Counter-example: 1. B is elected uncleanly, and deletes A's copy of offsets that it has replaced.
// 2. A takes that for retention, and moves its log start. 3. A deletes the segments that both share.
func (t *partition) hasSuccessor() bool {
	isLater := func(s *segment) bool { return s.lastEpoch() > t.role.epoch }
	return slices.ContainsFunc(t.remote().segments, isLater)
}

// listGap asks the store for objects that begin before the gap's end. Keys sort by start offset, so
// the first page is enough.
func (t *partition) listGap(r role, start, end int64) {
	var objects []disk.Object
	list := func(next func(error)) {
		prefix := t.m.cfg.Layout.Prefix(t.id)
		t.m.store.list(opRead, prefix, "", func(page []disk.Object, err error) {
			objects = page
			next(err)
		})
	}
	marker := t.m.marker
	async.InOrder([]func(func(error)){marker.require, list, marker.verify}, func(err error) {
		t.gap.listing = false
		v := t.view()
		if err != nil || r != t.role || v == nil {
			return
		}
		if s, e := t.findGap(v); s != start || e != end {
			return
		}
		for _, o := range objects {
			if t.mayFillGap(o.Key, start, end) {
				t.reportGap(start, end)
				return
			}
		}
		t.skipGap(start, end, "the store does not have them")
	})
}

// mayFillGap reports whether an object may have records of a gap, although the view lacks it.
func (t *partition) mayFillGap(key string, start, end int64) bool {
	first, id, ok := t.m.cfg.Layout.ParseKey(key)
	if !ok || first >= end {
		return false
	}
	s := t.m.lookup(&remotelog.Segment{Partition: t.id, ID: id})
	return s == nil || s.State < remotelog.DeleteStarted && s.End >= start
}

func (t *partition) skipGap(start, end int64, why string) {
	t.emitGap(start, end, fmt.Sprintf("%s; the log start moves to %d", why, end))
	t.replica.AdvanceLogStart(end)
}

func (t *partition) reportGap(start, end int64) {
	if t.gap.reported == end {
		return
	}
	t.gap.reported = end
	t.emitGap(start, end, fmt.Sprintf("%s has no usable segment for them, but the store may "+
		"have their objects; reads fail until that topic is restored or the records before offset "+
		"%d are deleted", t.m.needs.MetadataTopic, end))
}

func (t *partition) emitGap(start, end int64, note string) {
	t.m.env.Event.Emit(&event.Event{
		Kind: event.RemoteRecordsMissing, Partition: t.replica.ID(), TopicID: t.id.TopicID,
		Peer: -1, Epoch: t.role.epoch, Offset: start, Len: end - start, Note: note,
	})
}
