package responses

import (
	"fmt"

	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// H3 for the offsets of the remote tier. A new leader may respond with -1 until it has read
// __remote_log_metadata. Any other response covers the records that its disk lacks, and those that
// it has copied itself, unless another broker has deleted those copies since.

// judgeTiered returns what is wrong with a response for LatestTiered or EarliestPendingUpload.
func (q *Question) judgeTiered(a Listed, after *logmodel.Extent) string {
	r, before := q.replica, &q.before
	t, end, least := r.Partition.Tier, a.Offset, before.Copied
	if q.timestamp == LatestTiered {
		end++
	}
	if a.Offset >= 0 && t != nil && before.Local > t.ForfeitedTo {
		least = max(least, before.Local)
	}
	switch {
	case end < least && least > after.Start && least > t.ForfeitedTo && !lostCopy(r, least):
		return fmt.Sprintf("the records below %d were copied", least)
	case a.Offset < 0:
		return ""
	case q.timestamp == EarliestPendingUpload && a.Offset < before.Start:
		return outside(a.Offset, before.Start, after.Start, "start")
	case end <= after.Start:
		return ""
	}
	if i := r.SlotAt(end - 1); t == nil || i == len(r.Slots) ||
		end > r.Partition.Cleaned.To && t.CopyOf(r.Slots[i].Batch).Last == nil {
		return fmt.Sprintf("no finished remote segment has had record %d", end-1)
	}
	if i := r.SlotAt(a.Offset); i < len(r.Slots) &&
		a.Offset >= max(after.Start, r.Partition.Cleaned.To) && r.At(i).Epoch != a.Epoch {
		return fmt.Sprintf("that record has epoch %d, not %d", r.At(i).Epoch, a.Epoch)
	}
	return ""
}

// lostCopy reports whether another broker has deleted the copies of a leader's last batch below
// end. A deposed leader does not learn of its successor's log start. I41 checks the deletion.
func lostCopy(r *logmodel.Replica, end int64) bool {
	i := r.SlotAt(end - 1)
	if i == len(r.Slots) {
		return false
	}
	c := r.Partition.Tier.CopyOf(r.Slots[i].Batch)
	return c.Live == 0 && c.Last != nil && c.Last.Deleter != r.Node.ID
}
