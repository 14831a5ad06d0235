package history

import (
	"slices"

	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// The scope of decisions-lost: the transactions of the producer epochs that existed at the loss.

// BeganIn reports the producer id and epoch of a transaction that has just begun.
func (h *History) BeganIn(id int32, producerID int64, epoch int16) {
	x := &h.txns[id]
	x.as = &initialized{x.producer, epoch, producerID, x.began}
	if x.late && h.model != nil {
		if h.model.LateProducers == nil {
			h.model.LateProducers = map[int64]bool{}
		}
		h.model.LateProducers[producerID] = true
	}
}

// isInDoubt reports whether lost records of __transaction_state may have changed a transaction.
func (h *History) isInDoubt(id int32) bool {
	x := &h.txns[id]
	if x.as == nil {
		return h.decisionsLost(int(x.producer))
	}
	return x.joinsForgotten || h.isEpochInDoubt(*x.as)
}

// isEpochInDoubt reports whether an epoch existed at a loss, or two producers have it since.
//
// Two producers that were issued one epoch can both reach the next: the coordinator takes the
// second EndTxn or InitProducerId for a retry of the first.
func (h *History) isEpochInDoubt(own initialized) bool {
	if h.model == nil || !h.model.Decisions.AreLost(own.id) {
		return false
	}
	isShared := func(i initialized) bool {
		return i.producer != own.producer && i.id == own.id && i.epoch == own.epoch
	}
	return h.model.Decisions.IsEpochLost(own.id, own.epoch) ||
		slices.ContainsFunc(h.inits, isShared) ||
		slices.ContainsFunc(h.txns, func(x txn) bool { return x.as != nil && isShared(*x.as) })
}

// noteJoined takes the batches that one marker ends. A forgotten transaction stays open in a
// partition until the marker of a later one ends both.
func (h *History) noteJoined(p *logmodel.Partition, ended []int32) {
	if first := p.Batches[ended[0]].Txn; first < 0 || !h.isInDoubt(first) {
		return
	}
	for _, id := range ended {
		if later := p.Batches[id].Txn; later >= 0 {
			h.txns[later].joinsForgotten = true
		}
	}
}
