package check

import (
	"testing"

	"github.com/lockstep/lockstep/sim/internal/logmodel"

	"github.com/lockstep/lockstep/core/event"
)

// loseFrom has the committed log of a partition lose its batches from an offset on.
func (x *transacted) loseFrom(id event.Partition, offset int64) {
	p := x.s.model.Intern(id)
	x.s.model.ForgetCommitted(p, p.Committed.After(p, offset), 0)
}

func TestLossExcusesOnlyTheLostOffsets(t *testing.T) {
	f := cluster(t, safe)
	f.s.model.ForgetCommitted(f.s.model.Intern(orders), 2, 1)
	h := clientsOf(f.s, -1)
	produced(h, 0, 1, 2)
	f.silent()
	produced(h, 0, 1, 3)
	f.fires("I1", "P1", "orders-2@3", "before it was committed")
}

func TestLostMarkerExcusesOneProducerUntilItsNextMarker(t *testing.T) {
	x := newTransacted(t)
	var txns [2]int32
	for producer := range txns {
		txns[producer] = x.h.BeginAs(producer, false, 1)
		x.write(producer)
		x.h.Ending(txns[producer], true, x.now)
		x.mark(producer, true)
		x.h.End(txns[producer], true, false, x.now)
	}
	x.stable(none)
	x.loseFrom(orders, 3)
	lost := x.s.model.Intern(orders).Committed.Lost.Txns
	if lost[txns[0]] || x.s.model.OutcomeAt(orders, 0) != Committed {
		t.Error("the transaction before the loss is no longer checked")
	}
	if !lost[txns[1]] || !x.s.MayHang() {
		t.Error("the transaction that lost its marker has no excuse")
	}
	x.stable(none) // the marker is committed again
	if x.s.MayHang() {
		t.Error("a transaction may hang though all have ended")
	}
	id := x.h.BeginAs(1, false, x.now)
	x.write(1)
	x.h.End(id, false, true, x.now)
	x.mark(1, true)
	x.stable(none)
	x.fires("I9", "P6", "producer 1", "is committed by the marker")
}

func TestLostDecisionsExcuseOnlyTheirTransactionalID(t *testing.T) {
	x := newTransacted(t)
	x.coordinate()
	x.decide(0, 0, logmodel.TxnEmpty)
	x.decide(1, 0, logmodel.TxnOngoing)
	x.loseFrom(transactionState, 1)
	if d := &x.s.model.Decisions; !d.AreLost(70) || d.AreLost(71) {
		t.Errorf("the decisions of %v count as lost", x.s.model.Decisions.Lost)
	}
}
