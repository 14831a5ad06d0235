package idempotence

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// checkEarlierProducers is I8 for the producers whose batches a replica has never had, because
// its log began after them. With replica.coordination.enable it must know their last batch and
// their open transaction, when it appends its first batch and when it begins to lead.
func (c *Checker) checkEarlierProducers(r *logmodel.Replica, _ *event.Event) {
	p, log := r.Partition, c.Open(r)
	if !c.ledger.IsCoordinated() || r.LogStart == 0 || log == nil || log.IsRebuilding() ||
		p == c.Metadata || r.IsSpared(c.ledger, judge.I8) {
		return
	}
	states, seen := log.Producers(), map[int32]bool{}
	for _, id := range slices.Backward(p.Committed.Batches[:p.Committed.After(p, r.LogStart)]) {
		b := &p.Batches[id]
		if b.Producer < 0 || seen[b.Producer] {
			continue
		}
		seen[b.Producer] = true
		hasOwn := int(b.Producer) < len(r.LastOf) && r.LastOf[b.Producer] >= 0
		if hasOwn || b.Sequence < 0 || c.mayHaveExpired(r, b) {
			continue
		}
		// The leader of a compacted log omits a transaction whose marker is committed.
		mayBeOver := (p.Topic.Compact || p.Cleaned.To > 0) && p.Outcome(b) != logmodel.Open
		isKnown := slices.ContainsFunc(states, func(s storage.ProducerState) bool {
			return s.ProducerID == c.IDs[b.Producer] && s.LastSequence() == b.LastSequence &&
				((s.TxnFirstOffset >= 0) == b.Transactional || mayBeOver && s.TxnFirstOffset < 0)
		})
		check := c.ledger.Compare(judge.I8)
		if !isKnown && !check.Waives(judge.BatchCompacted, isSuperseded(p, b)) &&
			!check.Waives(judge.ProducerUnknown, true) {
			check.Fail("P5", c.Did(r.Node.ID, "had this log"), "broker %d lacks the sequence or "+
				"the open transaction of producer %d, whose last batch is %s, below its log start",
				r.Node.ID, c.IDs[b.Producer], logmodel.RecordName(p.ID, b.Base))
			return
		}
	}
}

// isSuperseded reports whether the leader's cleaner may have removed a batch, because its producer
// has a later committed one. A replica has that one before it may lead.
func isSuperseded(p *logmodel.Partition, b *logmodel.Batch) bool {
	later := p.Committed.Batches[p.Committed.After(p, b.Next):]
	return b.Base < p.Cleaned.To && slices.ContainsFunc(later, func(id int32) bool {
		x := &p.Batches[id]
		return x.Base >= b.Next && x.Producer == b.Producer && x.Sequence >= 0
	})
}
