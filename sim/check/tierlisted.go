package check

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
)

// H3 for the offsets of the remote tier. A new leader may respond with -1 until it has read
// __remote_log_metadata. Any other response covers the records that its disk lacks, and those that
// it has copied itself.

// copiedBy is how far a leader has reported finished copies.
type copiedBy struct {
	epoch int32
	end   int64
}

func (r *replica) onRemoteCopyFinished(e *event.Event) {
	if r.copied.epoch != e.Epoch {
		r.copied = copiedBy{epoch: e.Epoch}
	}
	r.copied.end = max(r.copied.end, e.Offset+e.Len)
}

// copiedAsLeader is the end of what a leader has copied in its current epoch, and still has.
func (r *replica) copiedAsLeader() int64 {
	if t := r.part.tier; t == nil || r.copied.epoch != r.epoch || r.copied.end <= t.forfeitedTo {
		return 0
	}
	return r.copied.end
}

// judgeTiered returns what is wrong with a response for LatestTiered or EarliestPendingUpload.
func (q *Question) judgeTiered(a Listed, after *extent) string {
	r, before := q.replica, &q.before
	t, end, least := r.part.tier, a.Offset, before.copied
	if q.timestamp == LatestTiered {
		end++
	}
	if a.Offset >= 0 && t != nil && before.local > t.forfeitedTo {
		least = max(least, before.local)
	}
	switch {
	case end < least && least > after.start && least > t.forfeitedTo:
		return fmt.Sprintf("the records below %d were copied", least)
	case a.Offset < 0:
		return ""
	case q.timestamp == EarliestPendingUpload && a.Offset < before.start:
		return outside(a.Offset, before.start, after.start, "start")
	case end <= after.start:
		return ""
	}
	if i := r.slotAt(end - 1); t == nil || i == len(r.slots) ||
		end > r.part.cleaned.to && t.copyOf(r.slots[i].batch).last == nil {
		return fmt.Sprintf("no finished remote segment has had record %d", end-1)
	}
	if i := r.slotAt(a.Offset); i < len(r.slots) && a.Offset >= max(after.start, r.part.cleaned.to) &&
		r.at(i).epoch != a.Epoch {
		return fmt.Sprintf("that record has epoch %d, not %d", r.at(i).epoch, a.Epoch)
	}
	return ""
}
