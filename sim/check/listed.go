package check

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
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
	replica   *replica
	before    extent
}

// Listed is the answer; -1 where there is none.
type Listed struct {
	Offset, Timestamp int64
	Epoch             int32
}

// extent is how far a leader's log goes.
type extent struct {
	known       bool
	epoch       int32 // in which it leads
	began       int64 // where that epoch does
	start, end  int64 // of what whoever asks may read
	written     int64 // where what is written ends
	incarnation int32 // of the node
	local       int64 // the local start offset
	copied      int64 // see copiedAsLeader
}

// extentOf is unknown unless the broker leads the partition and its log is open.
func (s *State) extentOf(r *replica, committed bool) (x extent) {
	if r == nil || r.role != leading || !r.node.up {
		return x
	}
	log := s.open(r)
	if log == nil || log.IsRebuilding() {
		return x
	}
	x = extent{true, r.epoch, r.ledFrom, log.LogStartOffset(), log.HighWatermark(), r.written,
		r.node.incarnation, localStartOf(log), r.copiedAsLeader()}
	if committed {
		x.end = log.LastStableOffset()
	}
	return x
}

// Ask takes a question that somebody sends to a broker now.
func (s *State) Ask(broker int32, id event.Partition, timestamp int64, committed bool) *Question {
	r := s.find(broker, s.intern(id))
	return &Question{broker: broker, timestamp: timestamp, committed: committed, replica: r, before: s.extentOf(r, committed)}
}

// Listed judges the answer to a question.
func (s *State) Listed(q *Question, a Listed, client string, now scheduler.Instant) {
	s.now = now
	after := s.extentOf(q.replica, q.committed)
	if !q.before.known || s.exempt(judge.LeaderChanged,
		!after.known || q.before.epoch != after.epoch || q.before.incarnation != after.incarnation) {
		return // the broker may have answered before it led, or in another epoch
	}
	isSearch := q.timestamp >= 0 || q.timestamp == MaxTimestamp
	if p := q.replica.part; s.exempt(judge.BatchCompacted, isSearch && (p.topic.Compact || p.cleaned.to > 0)) {
		return // the cleaner may take the record at any moment
	}
	if s.exempt(judge.LatestDeleted, q.timestamp == MaxTimestamp && q.replica.lostLatest(after.local)) {
		return
	}
	if s.hasLostRemoteMetadata(q.replica.part) && q.timestamp != Latest {
		return
	}
	s.compared(judge.H3)
	if wrong := q.judge(a, &after); wrong != "" {
		s.violate("P3", "H3", fmt.Sprintf("leader %d responded before %s", q.broker, Seconds(now)),
			"%s requested %s of %s and received offset %d, though %s", client, q.what(), q.replica.part.id, a.Offset, wrong)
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
func (q *Question) judge(a Listed, after *extent) string {
	switch before := &q.before; q.timestamp {
	case Latest:
		least := before.end
		if !q.committed {
			least = max(least, before.began) // what its predecessors had committed is below (KIP-207)
		}
		return outside(a.Offset, least, after.end, "end")
	case Earliest:
		return outside(a.Offset, before.start, after.start, "start")
	case EarliestLocal:
		return outside(a.Offset, before.local, after.local, "local start")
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

// judgeFirst: the first record at or after a time, of those that the asker may read. It may have come, or gone with the start of the log, since the
// question was sent.
func (q *Question) judgeFirst(a Listed, after *extent) string {
	first, last := q.replica.firstSince(q.timestamp, q.before.start), q.replica.firstSince(q.timestamp, after.start)
	switch {
	case a.Offset < 0 && first < q.before.end && first == last:
		return fmt.Sprintf("record %d matches", first)
	case a.Offset < 0:
	case a.Offset < first || a.Offset > last:
		return fmt.Sprintf("it is record %d", first)
	case a.Offset >= after.end:
		return fmt.Sprintf("no consumer may read beyond %d", after.end)
	}
	return q.judgeRecord(a)
}

// judgeLatest: the first record with the latest time of the local log, if the asker may read it.
func (q *Question) judgeLatest(a Listed, after *extent) string {
	r := q.replica
	if a.Offset < 0 || after.local != q.before.local {
		return "" // a later record may not be committed yet
	}
	best, latest := int64(none), int64(math.MinInt64)
	for i := r.slotAt(after.local); i < len(r.slots); i++ {
		b := r.at(i)
		if b.maxTimestamp <= latest {
			continue
		}
		at := b.firstSince(b.maxTimestamp, b.base)
		if latest = b.maxTimestamp; b.next > q.before.written && a.Offset == best { // it was the latest until this one came
			return q.judgeRecord(a)
		}
		best = max(at, after.local)
	}
	if a.Offset != best {
		return fmt.Sprintf("it is record %d", best)
	}
	return q.judgeRecord(a)
}

// judgeRecord compares the time and the epoch with those of the record.
func (q *Question) judgeRecord(a Listed) string {
	r := q.replica
	if i := r.slotAt(a.Offset); a.Offset >= 0 && i < len(r.slots) && (r.at(i).timestampAt(a.Offset) != a.Timestamp || r.at(i).epoch != a.Epoch) {
		return fmt.Sprintf("that record has timestamp %d and epoch %d, not %d and %d", r.at(i).timestampAt(a.Offset), r.at(i).epoch, a.Timestamp, a.Epoch)
	}
	return ""
}

// firstSince is the first record from an offset on that is not older than a time. It is beyond all
// others if there is none.
func (r *replica) firstSince(timestamp, from int64) int64 {
	for i := r.slotAt(from); i < len(r.slots); i++ {
		if offset := r.at(i).firstSince(timestamp, from); offset != none {
			return offset
		}
	}
	return math.MaxInt64
}
