package history

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// P6, exactly once: of each record that a group read to copy it there is one copy among those that
// were committed, even if members crashed, were fenced or lost their place in the group meanwhile.

// copies is what the members of groups copied.
type copies struct {
	groups []copyingGroup
	made   []copied
	loose  map[looseCommit]int32 // the transaction whose offset each repeats
	readBy map[value][]int32     // the transactions that consumed each record; see readersOf
	open   map[value]bool        // of which there may be a copy; see findOpen
}

// copyingGroup is a group whose members copy what they read.
type copyingGroup struct {
	name        string
	home        event.Partition // of its offsets
	partitions  []int           // that it reads
	first, next int             // its members, among the producers
	misled      bool            // see Misled
	loose       bool            // see CopiesLoosely
	resumes     []resume
}

// copied is a record that is a copy of another.
type copied struct {
	txn      int32
	to, from value
	offset   int64 // at which the member read the original; none: not known
}

// AddCopiers says that the producers from first up to next are members of a group, whose offsets
// are at home. They copy what others than such have written to some partitions.
func (h *History) AddCopiers(
	group string, home event.Partition, partitions []int, first, next int,
) {
	h.copies.groups = append(h.copies.groups, copyingGroup{
		name: group, home: home, partitions: partitions, first: first, next: next,
	})
}

// Misled says that a member of such a group was told how far that had come by a coordinator that
// has a successor, where it may have come further. It waives all copies of the group; Resumed
// waives only those that the response explains.
func (h *History) Misled(group string) {
	for i := range h.copies.groups {
		if g := &h.copies.groups[i]; g.name == group {
			g.misled = true
		}
	}
}

// CopiesLoosely says that members of such a group also commit outside of transactions how far they
// have read: then copies may be missing, or be there twice. It waives all copies of the group;
// CommittedLoosely waives only those that one commit explains.
func (h *History) CopiesLoosely(group string) {
	for i := range h.copies.groups {
		if g := &h.copies.groups[i]; g.name == group {
			g.loose = true
		}
	}
}

// Copied is CopiedAt for a caller that does not know the offset of the original.
func (h *History) Copied(
	id int32, producer, partition int, counter int64, ofProducer, ofPartition int, ofCounter int64,
) {
	h.CopiedAt(id, producer, partition, counter, ofProducer, ofPartition, ofCounter, none)
}

// CopiedAt says that a producer, in a transaction, made a record as a copy of the one that its
// member read at ofOffset.
func (h *History) CopiedAt(
	id int32, producer, partition int, counter int64,
	ofProducer, ofPartition int, ofCounter, ofOffset int64,
) {
	h.copies.made = append(h.copies.made, copied{
		txn:    id,
		to:     value{lane: int32(h.laneOf(producer, partition)), counter: counter},
		from:   value{lane: int32(h.laneOf(ofProducer, ofPartition)), counter: ofCounter},
		offset: ofOffset,
	})
}

// Consumed says that a transaction has read a record.
func (h *History) Consumed(id int32, partition, producer int, counter int64) {
	h.txns[id].reads = append(h.txns[id].reads, value{
		lane: int32(h.laneOf(producer, partition)), counter: counter,
	})
}

// isCommitted reports whether a transaction is, as its producer was told or the logs say.
func (x *txn) isCommitted() bool {
	return x.fate == logmodel.Committed || x.fate == logmodel.Undecided && x.committedIn >= 0
}

// judgeCopies counts the copies of each record.
func (h *History) judgeCopies(now scheduler.Instant) {
	h.findOpen()
	for i := range h.copies.groups {
		g := &h.copies.groups[i]
		if h.ledger.Waives(judge.ExactlyOnce, judge.LooseCommits, g.loose) {
			continue
		}
		isCopied := h.findCopied(g, now)
		for _, partition := range g.partitions {
			h.judgeMissing(g, partition, isCopied, now)
		}
	}
}

func (g *copyingGroup) has(producer int) bool { return g.first <= producer && producer < g.next }

// findCopied returns, by lane and counter, which records have a committed copy. It reports the
// first record that the group copied twice from one offset.
//
// A group tracks its input by offset. A record that the log holds at two offsets is two inputs and
// gets two copies; the checkers of P5 judge whether the log may hold it twice.
func (h *History) findCopied(g *copyingGroup, now scheduler.Instant) [][]bool {
	type input struct {
		record value
		offset int64
	}
	isCopied := make([][]bool, len(h.lanes))
	for i := range h.lanes {
		isCopied[i] = make([]bool, len(h.lanes[i].seen))
	}
	copiers, reported := map[input][]int32{}, false // the transactions that copied each
	for _, c := range h.copies.made {
		if !g.has(int(c.to.lane)/len(h.partitions)) || !h.txns[c.txn].isCommitted() {
			continue
		}
		isCopied[c.from.lane][c.from.counter] = true
		in := input{c.from, c.offset}
		copiers[in] = append(copiers[in], c.txn)
		check := h.ledger.Compare(judge.ExactlyOnce)
		idempotent := h.producers[int(c.from.lane)/len(h.partitions)].Idempotent
		if reported || len(copiers[in]) != 2 || !idempotent || h.mayRepeat(g, c, copiers[in][0]) ||
			check.Waives(judge.RecordsLost, h.mayHaveReset(c.from)) {
			continue
		}
		x := &h.txns[c.txn]
		cause := fmt.Sprintf("producer %d committed the second before %s",
			x.producer, judge.Seconds(x.decided))
		check.At(now).Fail("P6", cause,
			"%s was copied twice by group %s", h.valueIn(c.from), g.name)
		reported = true
	}
	return isCopied
}

// mayHaveReset reports whether the partition of a record has lost records. The group's offset may
// then have been beyond the log end, and a member has read the whole log again.
func (h *History) mayHaveReset(v value) bool {
	return len(h.lostIn(int(v.lane)%len(h.partitions)).Offsets) > 0
}

// judgeMissing looks for records that were read by consumers, and not copied.
func (h *History) judgeMissing(
	g *copyingGroup, partition int, isCopied [][]bool, now scheduler.Instant,
) {
	p := h.partitions[partition]
	for offset := max(p.start, h.startOf(partition)); offset < p.end(); offset++ {
		check := h.ledger.Compare(judge.ExactlyOnce)
		v := p.read[offset]
		if v.lane < 0 || isCopied[v.lane][v.counter] ||
			h.isCopier(int(v.lane)/len(h.partitions)) {
			continue
		}
		b := h.lanes[v.lane].find(v.counter)
		if b.txn >= 0 && (h.outcomeOf(partition, offset, b) != logmodel.Committed ||
			h.isLate(judge.ExactlyOnce, b.txn, 1)) {
			continue
		}
		lost := h.lostIn(partition)
		if check.Waives(judge.RecordsLost,
			lost.Has(offset) || lost.Txns[b.txn] || h.copies.open[v]) ||
			check.Waives(judge.Compacted, h.isSuperseded(partition, offset)) {
			continue
		}
		if check.Waives(judge.MemberMisled, g.misled) || h.maySkip(g, v) {
			continue
		}
		if check.Waives(judge.TransactionHangs, h.model != nil && h.model.Hangs) {
			return
		}
		check.At(now).Fail("P6",
			fmt.Sprintf("producer %d, and all others of the group, were past it before %s", g.first,
				judge.Seconds(now)),
			"%s was not copied by group %s", h.record(partition, offset), g.name)
		return
	}
}

// findOpen finds the records with a copy whose transaction has an unknown outcome: its producer
// was not told, and a partition has lost records of the transaction, as the configuration allows.
func (h *History) findOpen() {
	h.copies.open = map[value]bool{}
	for _, c := range h.copies.made {
		if h.txns[c.txn].fate == logmodel.Undecided &&
			h.lostIn(int(c.to.lane) % len(h.partitions)).Txns[c.txn] {
			h.copies.open[c.from] = true
		}
	}
}

// isCopier reports whether a producer is a member of some group.
func (h *History) isCopier(producer int) bool {
	return slices.ContainsFunc(h.copies.groups, func(g copyingGroup) bool {
		return g.has(producer)
	})
}

// valueIn names a record and where it was sent.
func (h *History) valueIn(v value) string {
	return fmt.Sprintf("%s to %s", h.valueName(v), h.partitions[int(v.lane)%len(h.partitions)].id)
}
