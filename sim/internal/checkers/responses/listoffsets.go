package responses

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// The answers to ListOffsets (H3).

// What ListOffsets may be asked for instead of a time.
const (
	Latest        = -1
	Earliest      = -2
	MaxTimestamp  = -3
	EarliestLocal = -4

	LatestTiered          = -5
	EarliestPendingUpload = -6
)

// Question is a ListOffsets under way, with the leader's log as it was when that was sent.
type Question struct {
	broker    int32
	timestamp int64 // in ms, or one of the above
	committed bool  // with read_committed
	replica   *logmodel.Replica
	before    logmodel.Extent
}

// Listed is the answer; -1 where there is none.
type Listed struct {
	Offset, Timestamp int64
	Epoch             int32
}

// Ask takes a question that a client sends to a broker now.
func (c *Checker) Ask(broker int32, id event.Partition, timestamp int64, committed bool) *Question {
	r := c.Find(broker, c.Intern(id))
	return &Question{
		broker: broker, timestamp: timestamp, committed: committed, replica: r,
		before: c.ExtentOf(r, committed),
	}
}

// Listed judges the answer to a question.
func (c *Checker) Listed(q *Question, a Listed, client string, now scheduler.Instant) {
	c.Now = now
	after := c.ExtentOf(q.replica, q.committed)
	if !q.before.Known ||
		c.ledger.Waives(judge.H3, judge.LeaderChanged,
			!after.Known || q.before.Epoch != after.Epoch ||
				q.before.Incarnation != after.Incarnation) {
		return // the broker may have answered before it led, or in another epoch
	}
	isSearch := q.timestamp >= 0 || q.timestamp == MaxTimestamp
	if p := q.replica.Partition; c.ledger.Waives(judge.H3, judge.BatchCompacted,
		isSearch && (p.Topic.Compact || p.Cleaned.To > 0)) {
		return // the cleaner may take the record at any moment
	}
	if c.ledger.Waives(judge.H3, judge.LatestDeleted,
		q.timestamp == MaxTimestamp && lostLatest(q.replica, after.Start)) {
		return
	}
	if c.ledger.Waives(judge.H3, judge.RemoteMetadataLost,
		q.timestamp != Latest && q.replica.Partition.HasLostRemoteMetadata()) {
		return
	}
	check := c.ledger.Compare(judge.H3)
	if wrong := q.judge(a, &after); wrong != "" {
		check.Fail("P3", fmt.Sprintf("leader %d responded before %s", q.broker, judge.Seconds(now)),
			"%s requested %s of %s and received offset %d, though %s", client, q.what(),
			q.replica.Partition.ID, a.Offset, wrong)
	}
}

func (q *Question) what() string {
	switch q.timestamp {
	case Latest:
		return "the end"
	case Earliest:
		return "the start"
	case EarliestLocal:
		return "the local start"
	case LatestTiered:
		return "the last copied offset"
	case EarliestPendingUpload:
		return "the first offset that is not copied"
	case MaxTimestamp:
		return "the record with the largest timestamp"
	}
	return fmt.Sprintf("the first record at timestamp %d", q.timestamp)
}

// judge says what is wrong with an answer; empty if nothing is.
func (q *Question) judge(a Listed, after *logmodel.Extent) string {
	switch before := &q.before; q.timestamp {
	case Latest:
		least := before.End
		if !q.committed {
			// what its predecessors had committed is below (KIP-207)
			least = max(least, before.Began)
		}
		return outside(a.Offset, least, after.End, "end")
	case Earliest:
		return outside(a.Offset, before.Start, after.Start, "start")
	case EarliestLocal:
		return outside(a.Offset, before.Local, after.Local, "local start")
	case LatestTiered, EarliestPendingUpload:
		return q.judgeTiered(a, after)
	}
	if q.timestamp == MaxTimestamp {
		return q.judgeLatest(a, after)
	}
	return q.judgeFirst(a, after)
}

func outside(offset, least, most int64, what string) string {
	switch {
	case offset < least:
		return fmt.Sprintf("the log's %s was at %d or beyond", what, least)
	case offset > most:
		return fmt.Sprintf("the log's %s was never beyond %d", what, most)
	}
	return ""
}

// judgeFirst: the first record at or after a time, of those that the asker may read. It may have
// come, or gone with the start of the log, since the question was sent.
func (q *Question) judgeFirst(a Listed, after *logmodel.Extent) string {
	first, last := firstSince(q.replica, q.timestamp, q.before.Start),
		firstSince(q.replica, q.timestamp, after.Start)
	switch {
	case a.Offset < 0 && first < q.before.End && first == last:
		return fmt.Sprintf("record %d matches", first)
	case a.Offset < 0:
	case a.Offset < first || a.Offset > last:
		return fmt.Sprintf("it is record %d", first)
	case a.Offset >= after.End:
		return fmt.Sprintf("no consumer may read beyond %d", after.End)
	}
	return q.judgeRecord(a)
}

// judgeLatest: the first record with the latest time of both tiers, if the asker may read it.
func (q *Question) judgeLatest(a Listed, after *logmodel.Extent) string {
	r := q.replica
	if a.Offset < 0 || after.Start != q.before.Start {
		return "" // a later record may not be committed yet
	}
	best, latest := int64(none), int64(math.MinInt64)
	for i := r.SlotAt(after.Start); i < len(r.Slots); i++ {
		b := r.At(i)
		if b.MaxTimestamp <= latest {
			continue
		}
		at := b.FirstSince(b.MaxTimestamp, b.Base)
		if latest = b.MaxTimestamp; b.Next > q.before.Written && a.Offset == best {
			// it was the latest until this one came
			return q.judgeRecord(a)
		}
		best = max(at, after.Start)
	}
	if a.Offset != best {
		return fmt.Sprintf("it is record %d", best)
	}
	return q.judgeRecord(a)
}

// judgeRecord compares the time and the epoch with those of the record.
func (q *Question) judgeRecord(a Listed) string {
	r := q.replica
	if i := r.SlotAt(a.Offset); a.Offset >= 0 && i < len(r.Slots) &&
		(r.At(i).TimestampAt(a.Offset) != a.Timestamp || r.At(i).Epoch != a.Epoch) {
		return fmt.Sprintf("that record has timestamp %d and epoch %d, not %d and %d",
			r.At(i).TimestampAt(a.Offset), r.At(i).Epoch, a.Timestamp, a.Epoch)
	}
	return ""
}

// firstSince is the first record from an offset on that is not older than a time. It is beyond all
// others if there is none.
func firstSince(r *logmodel.Replica, timestamp, from int64) int64 {
	for i := r.SlotAt(from); i < len(r.Slots); i++ {
		if offset := r.At(i).FirstSince(timestamp, from); offset != none {
			return offset
		}
	}
	return math.MaxInt64
}

// lostLatest reports whether a log starts within a batch, after that batch's latest record.
func lostLatest(r *logmodel.Replica, start int64) bool {
	i := r.SlotAt(start)
	if i == len(r.Slots) {
		return false
	}
	b := r.At(i)
	return b.Timestamps != nil && b.FirstSince(b.MaxTimestamp, b.Base) < start
}
