package check

import (
	"fmt"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I9, atomicity (P6): all that a transaction wrote ends in the same way in every partition, as its producer was told; a marker ends what is of one
// transaction, and says what the transaction's coordinator has decided.

// txnsOf is the transactions in a partition's committed log.
type txnsOf struct {
	open  map[int32][]int32 // batches without a marker, by producer
	ended []endedBatch      // by offset
}

// endedBatch is a batch of a transaction that has its marker.
type endedBatch struct {
	base, next int64
	outcome    Outcome
}

// onTxnCommitted takes a batch, of a transaction or a marker, that is committed now.
func (s *State) onTxnCommitted(p *partition, id int32) {
	b, lost := &p.batches[id], &p.committed.lost
	if !b.control && lost.pending[b.producer] {
		p.affect(id)
	}
	if ended := p.applyTxnBatch(id); len(ended) > 0 {
		s.checkDecided(p, b)
		if s.onMarker != nil {
			s.onMarker(p, ended, id)
		}
	}
	if b.marker != Open {
		delete(lost.pending, b.producer)
	}
}

// applyTxnBatch opens, continues or ends a transaction. It returns the batches that a marker ends.
func (p *partition) applyTxnBatch(id int32) (ended []int32) {
	switch b := &p.batches[id]; {
	case !b.control:
		if p.txns.open == nil {
			p.txns.open = map[int32][]int32{}
		}
		p.txns.open[b.producer] = append(p.txns.open[b.producer], id)
	case b.marker != Open:
		ended = p.txns.open[b.producer]
		delete(p.txns.open, b.producer)
		for _, of := range ended {
			p.txns.add(endedBatch{p.batches[of].base, p.batches[of].next, b.marker})
		}
	}
	return ended
}

// replayTxns derives the transactions again, from a committed log that has lost its end.
func (p *partition) replayTxns() {
	p.txns = txnsOf{}
	for _, id := range p.committed.batches {
		if p.batches[id].transactional {
			p.applyTxnBatch(id)
		}
	}
}

// add puts a batch in its place: near the end.
func (t *txnsOf) add(b endedBatch) {
	at := len(t.ended)
	for at > 0 && t.ended[at-1].base > b.base {
		at--
	}
	t.ended = slices.Insert(t.ended, at, b)
}

// outcome is how the transaction of a batch in the committed log ended; Committed for one of none.
func (p *partition) outcome(b *batch) Outcome {
	if !b.transactional || b.control {
		return Committed
	}
	return p.txns.outcomeAt(b.base)
}

// isUncommitted reports whether a batch is of a transaction that is known not to be committed.
func (p *partition) isUncommitted(id int32) bool {
	return p.outcome(&p.batches[id]) != Committed && !p.committed.lost.batches[id]
}

// outcomeAt is how the transaction of a record ended; Open if it has not.
func (t *txnsOf) outcomeAt(offset int64) Outcome {
	i := sort.Search(len(t.ended), func(i int) bool { return t.ended[i].next > offset })
	if i < len(t.ended) && t.ended[i].base <= offset {
		return t.ended[i].outcome
	}
	return Open
}

// outcomeAt is how the transaction of a record in the committed log ended.
func (s *State) outcomeAt(id event.Partition, offset int64) Outcome {
	return s.intern(id).txns.outcomeAt(offset)
}

// onMarker judges what a marker in a partition's log has ended.
func (h *History) onMarker(p *partition, ended []int32, marker int32) {
	at := slices.IndexFunc(h.partitions, func(x *historyPart) bool { return x.id == p.id })
	if at < 0 {
		return
	}
	isAffected := func(id int32) bool { return p.committed.lost.batches[id] }
	if h.excuses.takeIf(RecordsLost, slices.ContainsFunc(ended, isAffected)) {
		return
	}
	outcome, first := p.batches[marker].marker, p.batches[ended[0]].txn
	for _, id := range ended {
		b := &p.batches[id]
		if b.txn < 0 {
			continue
		}
		if b.txn != first && first >= 0 && !h.isLate(b.txn, b.next-b.base) && !h.isLate(first, 0) {
			h.violateTorn(p, b.txn, "marker %s ends what producer %d wrote in two transactions, the first from %s on and another from %s on",
				recordName(p.id, p.batches[marker].base), h.txns[first].producer, recordName(p.id, p.batches[ended[0]].base), recordName(p.id, b.base))
		}
		h.noteOutcome(p, b.txn, at, outcome, p.batches[marker].base)
	}
}

// noteOutcome takes how a transaction ended in a partition.
func (h *History) noteOutcome(p *partition, id int32, partition int, o Outcome, marker int64) {
	x := &h.txns[id]
	if o == Committed {
		x.committedIn = int32(partition)
	} else {
		x.abortedIn = int32(partition)
	}
	h.compared(judge.I9)
	switch {
	case x.torn:
	case x.committedIn >= 0 && x.abortedIn >= 0:
		if x.torn = true; !h.isLate(id, 1) {
			h.violateTorn(p, id, "a transaction of producer %d, begun at %s, is committed in %s and aborted in %s", x.producer, Seconds(x.began),
				h.partitions[x.committedIn].id, h.partitions[x.abortedIn].id)
		}
	case x.fate == Committed && o == Aborted, x.fate == Aborted && o == Committed:
		if x.torn = true; !h.isLate(id, 1) {
			h.violateTorn(p, id, "a transaction of producer %d, whose EndTxn response at %s "+
				"reported it as %s, is %s by the marker %s", x.producer, Seconds(x.decided),
				x.fate.verb(), o.verb(), h.record(partition, marker))
		}
	case o == Committed && !x.asked && x.began > 0:
		if x.torn = true; !h.isLate(id, 1) {
			h.violateTorn(p, id, "a transaction of producer %d, begun at %s, is committed by "+
				"the marker %s, but no producer requested the commit", x.producer, Seconds(x.began), h.record(partition, marker))
		}
	}
}

// violateTorn notes a transaction that is not what it was to be, when the turn ends.
func (h *History) violateTorn(p *partition, id int32, format string, args ...any) {
	if h.excuses.takeIf(DecisionsLost, h.decisionsLost(int(h.txns[id].producer))) {
		return // a coordinator may have forgotten what it had decided
	}
	h.state.violate("P6", "I9", h.state.did(p.truth.leader, "committed the marker"), format, args...)
}

// judgeOutcomes: what a producer was told of its transaction's end is what the logs say. A marker may have come before the answer.
func (h *History) judgeOutcomes() {
	for id := range h.txns {
		x := &h.txns[id]
		at, o := x.abortedIn, Aborted
		if x.fate == Aborted {
			at, o = x.committedIn, Committed
		}
		h.compared(judge.I9)
		if at >= 0 && !x.torn && (x.fate == Committed || x.fate == Aborted) && !h.mayDiffer(int32(id), int(at), 1) {
			h.violate("P6", "I9", "", x.decided, fmt.Sprintf("producer %d received the "+
				"response at %s", x.producer, Seconds(x.decided)),
				"a transaction of producer %d, whose EndTxn response reported it as %s, is %s in %s", []any{x.producer, x.fate.verb(), o.verb(), h.partitions[at].id})
		}
	}
}
