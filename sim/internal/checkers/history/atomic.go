package history

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I9, atomicity (P6): all that a transaction wrote ends in the same way in every partition, as its
// producer was told; a marker ends what is of one transaction, and says what the transaction's
// coordinator has decided.

// onMarker judges what a marker in a partition's log has ended.
func (h *History) onMarker(p *logmodel.Partition, end logmodel.TxnEnd) {
	ended, marker := end.Batches, end.Marker
	at := slices.IndexFunc(h.partitions, func(x *historyPart) bool { return x.id == p.ID })
	if at < 0 {
		return
	}
	isAffected := func(id int32) bool { return p.Committed.Lost.Batches[id] }
	if h.ledger.Waives(judge.I9, judge.RecordsLost, slices.ContainsFunc(ended, isAffected)) {
		return
	}
	h.noteJoined(p, ended)
	outcome, first := p.Batches[marker].Marker, p.Batches[ended[0]].Txn
	for _, id := range ended {
		b := &p.Batches[id]
		if b.Txn < 0 {
			continue
		}
		if b.Txn != first && first >= 0 &&
			!h.isLate(judge.I9, b.Txn, b.Next-b.Base) && !h.isLate(judge.I9, first, 0) {
			h.violateTorn(h.prompt.Compare(judge.I9), p, b.Txn,
				"marker %s ends what producer %d wrote in two transactions, the first from %s on "+
					"and another from %s on",
				logmodel.RecordName(p.ID, p.Batches[marker].Base), h.txns[first].producer,
				logmodel.RecordName(p.ID, p.Batches[ended[0]].Base),
				logmodel.RecordName(p.ID, b.Base))
		}
		h.noteOutcome(p, b.Txn, at, outcome, p.Batches[marker].Base)
	}
}

// noteOutcome takes how a transaction ended in a partition.
func (h *History) noteOutcome(
	p *logmodel.Partition, id int32, partition int, o logmodel.Outcome, marker int64,
) {
	x := &h.txns[id]
	if o == logmodel.Committed {
		x.committedIn = int32(partition)
	} else {
		x.abortedIn = int32(partition)
	}
	check := h.prompt.Compare(judge.I9)
	switch {
	case x.torn:
	case x.committedIn >= 0 && x.abortedIn >= 0:
		if x.torn = true; !h.isLate(judge.I9, id, 1) {
			h.violateTorn(check, p, id,
				"a transaction of producer %d, begun at %s, is committed in %s and aborted in %s",
				x.producer, judge.Seconds(x.began), h.partitions[x.committedIn].id,
				h.partitions[x.abortedIn].id)
		}
	case x.fate == logmodel.Committed && o == logmodel.Aborted,
		x.fate == logmodel.Aborted && o == logmodel.Committed:
		if x.torn = true; !h.isLate(judge.I9, id, 1) {
			h.violateTorn(check, p, id,
				"a transaction of producer %d, whose EndTxn response at %s reported it as %s, is "+
					"%s by the marker %s",
				x.producer, judge.Seconds(x.decided), x.fate.Verb(), o.Verb(),
				h.record(partition, marker))
		}
	case o == logmodel.Committed && !x.asked && x.began > 0:
		if x.torn = true; !h.isLate(judge.I9, id, 1) {
			h.violateTorn(check, p, id,
				"a transaction of producer %d, begun at %s, is committed by the marker %s, but "+
					"no producer requested the commit",
				x.producer, judge.Seconds(x.began), h.record(partition, marker))
		}
	}
}

// violateTorn notes a transaction that is not what it was to be, when the turn ends.
func (h *History) violateTorn(
	check judge.Comparison, p *logmodel.Partition, id int32, format string, args ...any,
) {
	if check.Waives(judge.DecisionsLost, h.isInDoubt(id)) {
		return // a coordinator may have forgotten what it had decided
	}
	check.Fail("P6", h.model.Did(p.Registration.Leader, "committed the marker"), format, args...)
}

// judgeOutcomes: what a producer was told of its transaction's end is what the logs say. A marker
// may have come before the answer.
func (h *History) judgeOutcomes() {
	for id := range h.txns {
		x := &h.txns[id]
		at, o := x.abortedIn, logmodel.Aborted
		if x.fate == logmodel.Aborted {
			at, o = x.committedIn, logmodel.Committed
		}
		check := h.ledger.Compare(judge.I9)
		if at >= 0 && !x.torn && (x.fate == logmodel.Committed || x.fate == logmodel.Aborted) &&
			!h.mayDiffer(judge.I9, int32(id), int(at), 1) {
			check.At(x.decided).Fail("P6",
				fmt.Sprintf("producer %d received the response at %s", x.producer,
					judge.Seconds(x.decided)),
				"a transaction of producer %d, whose EndTxn response reported it as %s, is %s in "+
					"%s",
				x.producer, x.fate.Verb(), o.Verb(), h.partitions[at].id)
		}
	}
}
