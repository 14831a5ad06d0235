package replication

import (
	"cmp"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I21, copies of truncated records (P12): before a replica truncates below its own high watermark,
// or records that an election gave up, it has a durable copy of them. The copies stay within
// log.truncated.max.bytes.

const (
	truncatedDir             = "truncated/"
	defaultTruncatedMaxBytes = 1 << 30
)

// checkTruncatedCopy runs when a replica truncates, before the model follows.
func (c *Checker) checkTruncatedCopy(r *logmodel.Replica, e *event.Event) {
	offset := e.Offset
	mayMatter := offset < r.Trusted || r.Partition.HasGivenUp || c.Promises.TruncatedMaxBytes > 0
	if r.Partition == c.Metadata || r.Partition.Deleted || !mayMatter {
		return
	}
	copied, size := c.readTruncatedCopies(r)
	limit := cmp.Or(c.Promises.TruncatedMaxBytes, defaultTruncatedMaxBytes)
	cause := c.Did(r.Node.ID, "truncated its log")
	if check := c.ledger.Compare(judge.I21); limit > 0 && size > limit {
		check.Fail("P12", cause, "broker %d keeps %d bytes of truncated records of %s, "+
			"and log.truncated.max.bytes is %d", r.Node.ID, size, r.Partition.ID, limit)
		return
	}
	first := r.SlotAt(max(offset, r.Local()))
	for i := first; i < len(r.Slots) && r.At(i).Next <= r.Written; i++ {
		b := r.At(i)
		if b.Next > r.Trusted && !b.GivenUp {
			return
		}
		hasExpired := c.Promises.HasOwnDefaults && c.HasOutlived(r, b.MaxTimestamp, b.AppendedAt)
		if b.Gone || copied[batchName{b.Base, b.Epoch}] || hasExpired {
			continue
		}
		corrupt := c.Harms.Covering(harm.Corrupt, r.Place().Offsets(b.Base, b.Next), harm.Ever)
		if c.ledger.WaivesFor(judge.I21, judge.FileCorrupt, corrupt) {
			continue // a copy has only valid batches
		}
		// A copy ends at the first batch that does not fit. Retention or the cleaner may have
		// removed that batch meanwhile. The log's unit tests check where exactly a copy ends.
		if check := c.ledger.Compare(judge.I21); limit < 0 || size+largestBatch(r, i) <= limit {
			check.Fail("P12", cause,
				"broker %d truncated record %s, which was committed, and has no copy; its high "+
					"watermark was %d",
				r.Node.ID, logmodel.RecordName(r.Partition.ID, b.Base), r.Trusted)
		}
		return
	}
}

// largestBatch returns the size of the largest batch that a replica has had up to a slot.
func largestBatch(r *logmodel.Replica, last int) (size int64) {
	for i := range last + 1 {
		size = max(size, int64(r.At(i).Size))
	}
	return size
}

// batchName identifies a batch within a partition.
type batchName struct {
	base  int64
	epoch int32
}

// readTruncatedCopies returns the batches in a replica's durable copies, and their bytes.
func (c *Checker) readTruncatedCopies(r *logmodel.Replica) (copied map[batchName]bool, size int64) {
	copied = map[batchName]bool{}
	for _, name := range c.Inspector.Files(r.Node.ID, r.Partition.TopicID,
		r.Partition.Dir+truncatedDir) {
		file := c.Inspector.Durable(r.Node.ID, r.Partition.TopicID, name)
		size += int64(len(file))
		w := logmodel.Walk{Expect: none, Visit: func(b record.Batch) {
			copied[batchName{b.BaseOffset(), b.LeaderEpoch()}] = true
		}}
		w.Segment(name, file)
	}
	return copied, size
}
