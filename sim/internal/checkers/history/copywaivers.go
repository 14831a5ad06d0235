package history

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// The scope of the waivers of exactly-once processing. A wrong offset makes a member repeat or skip
// only records that a transaction had consumed before. Later input has exactly one copy again.

// looseCommit names a commit outside of a transaction.
type looseCommit struct {
	group     string
	partition int
	metadata  string
}

// resume is a doubtful offset from which a member began to read a partition.
type resume struct {
	why       judge.Waiver // LooseCommits or MemberMisled
	partition int
	offset    int64
	at        scheduler.Instant
	txn       int32 // whose offset a loose commit repeats; none
}

// CommittedLoosely reports that a member also commits an offset of its open transaction outside of
// that transaction. The metadata identifies the commit.
func (h *History) CommittedLoosely(id int32, group string, partition int, metadata string) {
	if h.copies.loose == nil {
		h.copies.loose = map[looseCommit]int32{}
	}
	h.copies.loose[looseCommit{group, partition, metadata}] = id
}

// Resumed reports the committed offset from which a member begins to copy a partition. isLatest is
// false if the coordinator that returned it has a successor.
func (h *History) Resumed(
	group string, partition int, offset int64, metadata string, isLatest bool, t scheduler.Instant,
) {
	at := slices.IndexFunc(h.copies.groups, func(g copyingGroup) bool { return g.name == group })
	if at < 0 {
		return
	}
	g := &h.copies.groups[at]
	if id, isLoose := h.copies.loose[looseCommit{group, partition, metadata}]; isLoose {
		g.resumes = append(g.resumes, resume{judge.LooseCommits, partition, offset, t, id})
	}
	if !isLatest {
		g.resumes = append(g.resumes, resume{judge.MemberMisled, partition, offset, t, none})
	}
}

// mayRepeat reports whether a waiver explains a second copy of a record that the transaction first
// has copied too.
func (h *History) mayRepeat(g *copyingGroup, second copied, first int32) bool {
	began := min(h.txns[first].began, h.txns[second.txn].began)
	partition := int(second.from.lane) % len(h.partitions)
	for _, r := range g.resumes {
		isRewound := r.partition == partition && began <= r.at &&
			(second.offset == none || r.offset <= second.offset)
		if h.ledger.Waives(judge.ExactlyOnce, r.why, isRewound) {
			return true
		}
	}
	return h.ledger.Waives(judge.ExactlyOnce, judge.MemberMisled, g.misled) ||
		h.mayHaveLostPlace(g, began)
}

// maySkip reports whether a waiver explains that a record has no committed copy.
func (h *History) maySkip(g *copyingGroup, v value) bool {
	for _, id := range h.readersOf(v) {
		isPassed := slices.ContainsFunc(g.resumes, func(r resume) bool {
			return r.txn == id && r.partition == int(v.lane)%len(h.partitions)
		})
		if h.ledger.Waives(judge.ExactlyOnce, judge.LooseCommits, isPassed) ||
			g.has(int(h.txns[id].producer)) && h.mayHaveLostPlace(g, h.txns[id].began) {
			return true
		}
	}
	return false
}

// readersOf returns the transactions that consumed a record. The run must be over.
func (h *History) readersOf(v value) []int32 {
	if h.copies.readBy == nil {
		h.copies.readBy = map[value][]int32{}
		for id := range h.txns {
			for _, read := range h.txns[id].reads {
				h.copies.readBy[read] = append(h.copies.readBy[read], int32(id))
			}
		}
	}
	return h.copies.readBy[v]
}

// mayHaveLostPlace reports whether the group's offsets may have become wrong at or after a time:
// __consumer_offsets lost records, or a lost decision or a late request changed a transaction.
func (h *History) mayHaveLostPlace(g *copyingGroup, since scheduler.Instant) bool {
	isLost := h.model != nil && h.model.Intern(g.home).HasLostSince(since)
	if h.ledger.Waives(judge.ExactlyOnce, judge.OffsetsLost, isLost) {
		return true
	}
	for id := range h.txns {
		x := &h.txns[id]
		if !g.has(int(x.producer)) || x.decided > 0 && x.decided < since {
			continue
		}
		if h.ledger.Waives(judge.ExactlyOnce, judge.DecisionsLost, h.isInDoubt(int32(id))) ||
			h.ledger.Waives(judge.ExactlyOnce, judge.LateRequest, x.late) {
			return true
		}
	}
	return false
}
