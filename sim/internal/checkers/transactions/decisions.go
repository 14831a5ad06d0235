package transactions

import (
	"slices"

	coretxn "github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I9, the transaction coordinators: a transactional id goes from state to state as KIP-98 has it,
// its epochs rise one by one and are never negative, and its transaction is complete when every
// partition has its marker.

// nextTxnStates are the states that may follow a state.
var nextTxnStates = [...][]int8{
	logmodel.TxnEmpty: {logmodel.TxnEmpty, logmodel.TxnOngoing, logmodel.TxnPrepareAbort},
	logmodel.TxnOngoing: {logmodel.TxnOngoing, logmodel.TxnPrepareCommit,
		logmodel.TxnPrepareAbort},
	logmodel.TxnPrepareCommit:  {logmodel.TxnCompleteCommit},
	logmodel.TxnPrepareAbort:   {logmodel.TxnCompleteAbort},
	logmodel.TxnCompleteCommit: {logmodel.TxnEmpty, logmodel.TxnOngoing, logmodel.TxnPrepareAbort},
	logmodel.TxnCompleteAbort:  {logmodel.TxnEmpty, logmodel.TxnOngoing, logmodel.TxnPrepareAbort},
}

// checkDecision takes a record of __transaction_state that is committed now.
func (c *Checker) checkDecision(p *logmodel.Partition, d *logmodel.Decision) {
	if before, known := c.Decisions.Latest[d.ID]; known {
		c.checkTransition(p, &before, d)
	}
	if check := c.ledger.Compare(judge.I9); d.Epoch < 0 {
		check.Fail("P6", c.Did(p.Registration.Leader, "wrote it"),
			"transactional id %s has the producer epoch %d", d.ID, d.Epoch)
	}
}

func (c *Checker) checkTransition(p *logmodel.Partition, before, d *logmodel.Decision) {
	violate := func(check judge.Comparison, format string, args ...any) {
		isLost := c.Decisions.IsEpochLost(before.Producer, before.Epoch)
		if !check.Waives(judge.DecisionsLost, isLost) {
			check.Fail("P6", c.Did(p.Registration.Leader, "wrote it"), format, args...)
		}
	}
	check := c.ledger.Compare(judge.I9)
	if !slices.Contains(nextTxnStates[before.State], d.State) {
		violate(check, "transactional id %s went from %s to %s", d.ID,
			logmodel.TxnStateNames[before.State], logmodel.TxnStateNames[d.State])
	}
	check = c.ledger.Compare(judge.I9)
	if d.Producer == before.Producer &&
		(d.Epoch < before.Epoch ||
			int(d.Epoch) > int(before.Epoch)+1 && d.Epoch != coretxn.LeapEpoch) {
		violate(check, "transactional id %s went from producer epoch %d to %d", d.ID, before.Epoch,
			d.Epoch)
	}
	if d.State < logmodel.TxnCompleteCommit {
		return
	}
	for _, id := range before.Partitions {
		x := c.Intern(id)
		dense, known := c.Producers[before.Producer]
		check := c.ledger.Compare(judge.I9)
		if open := x.Txns.Open[dense]; known && len(open) > 0 && !x.Deleted &&
			!check.Waives(judge.RecordsLost, x.Committed.Lost.Pending[dense]) &&
			!check.Waives(judge.DecisionsLost, c.HasLostEpoch(&x.Batches[open[0]])) {
			violate(check,
				"transactional id %s is in %s, though its producer's records in %s from offset "+
					"%d have no marker",
				d.ID, logmodel.TxnStateNames[d.State], id, x.Batches[open[0]].Base)
		}
	}
}

// checkDecided: a coordinator has decided what a marker says.
func (c *Checker) checkDecided(p *logmodel.Partition, end logmodel.TxnEnd) {
	marker := &p.Batches[end.Marker]
	if c.Decisions.Latest == nil {
		return
	}
	decided := c.isDecided(marker) || c.repeatsLostMarker(p, end)
	check := c.ledger.Compare(judge.I9)
	if !decided && !check.Waives(judge.DecisionsLost, c.HasLostEpoch(marker)) {
		check.Fail("P6", c.Did(p.Registration.Leader, "took it"),
			"the marker %s, of producer epoch %d, ends a transaction in a way that its "+
				"coordinator has not decided",
			logmodel.RecordName(p.ID, marker.Base), marker.ProducerEpoch)
	}
}

func (c *Checker) isDecided(marker *logmodel.Batch) bool {
	return slices.Contains(c.Decisions.Ends[c.IDs[marker.Producer]],
		logmodel.DecidedEnd{Epoch: marker.ProducerEpoch, Outcome: marker.Marker})
}

// repeatsLostMarker reports whether an earlier leader of a tiered log had ended the transaction in
// the same way. The repetition has the transaction's epoch, which the lost marker may have bumped.
func (c *Checker) repeatsLostMarker(p *logmodel.Partition, end logmodel.TxnEnd) bool {
	marker := &p.Batches[end.Marker]
	for id := end.Batches[len(end.Batches)-1]; p.Tier != nil && id < end.Marker; id++ {
		if b := &p.Batches[id]; b.Producer == marker.Producer && b.Marker != logmodel.Open {
			return b.Marker == marker.Marker && b.Epoch < marker.Epoch && c.isDecided(b)
		}
	}
	return false
}
