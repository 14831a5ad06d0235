package localstorage

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I14, retention: what leaves a log at its start is what retention.ms or retention.bytes no longer
// keep, by the clock of the broker that drops it, or what another broker has dropped so. An
// acknowledged record that goes earlier is lost. Lockstep's default of retention.ms also counts
// from the append. The copies of removed records stay for retention.ms too.

// checkRetention judges a log that is to start at an offset. Whole segments go, so that of each
// batch in them at least must be true what is true of its segment's newest.
func (c *Checker) checkRetention(r *logmodel.Replica, start int64) {
	p := r.Partition
	if p == c.Metadata || start <= p.Start || r.First >= len(r.Slots) {
		return
	}
	keep := c.LeastRetention(r)
	size, now := int64(0), inspect.RetentionTime(c.Inspector, r.Node.ID)
	for i := len(r.Slots) - 1; i >= r.First; i-- {
		b := r.At(i)
		if b.Next <= r.LocalStart && b.IsRewritten() {
			size += int64(b.Size) // the remote copy may be of a replica that had compacted less
			continue
		}
		if r.Slots[i].Gone {
			continue
		}
		check := c.ledger.Compare(judge.I14)
		since := c.RetainedSince(keep, r.Slots[i].Newest, b.AppendedAt, now)
		if b.Next > p.Start && b.Next <= start && !keep.Drops(since, now, size) {
			if r.IsSpared(c.ledger, judge.I14) {
				return // the others must keep the records, and this replica must fetch them again
			}
			check.Fail(r.Safety(p.Topic.Promise()),
				c.Did(r.Node.ID, fmt.Sprintf("moved its log start offset to %d", start)),
				"record %s (%s) was deleted by broker %d, though retention.ms=%d and "+
					"retention.bytes=%d retain it",
				logmodel.RecordName(p.ID, b.Base), c.KnownAs(p, b), r.Node.ID, keep.Ms, keep.Bytes)
			break
		}
		size += int64(r.Slots[i].Form.Size)
	}
	p.Start = start
}

// checkExpiredCopy runs before a replica deletes a file with records that it has set aside.
func (c *Checker) checkExpiredCopy(r *logmodel.Replica, e *event.Event) {
	p := r.Partition
	file := c.Inspector.File(r.Node.ID, p.TopicID, p.Dir+e.Note)
	for b, rest, err := record.Parse(file); err == nil; b, rest, err = record.Parse(rest) {
		if check := c.ledger.Compare(judge.I14); b.CheckCRC() &&
			!c.HasOutlived(r, b.MaxTimestamp(), p.FirstAppendAt(b.BaseOffset())) {
			check.Fail("P12", c.Did(r.Node.ID, "deleted "+e.Note),
				"broker %d deleted its copy of record %s, though retention.ms=%d retains it",
				r.Node.ID, logmodel.RecordName(p.ID, b.BaseOffset()), c.LeastRetention(r).Ms)
			return
		}
	}
}
