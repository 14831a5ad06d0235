package txn

import "github.com/lockstep/lockstep/core/event"

// emitChange emits the event for a change of state that this coordinator has just appended. The
// abort of a transaction that never began has none.
func (m *machine) emitChange(was, is *transaction) {
	if was == nil || was.state == is.state {
		return
	}
	kind, reason, partitions := event.Kind(0), event.Reason(0), len(was.partitions)
	switch {
	case is.state == Ongoing:
		kind, partitions = event.TransactionBegan, len(is.partitions)
	case was.state == Ongoing && is.state == PrepareCommit:
		kind = event.TransactionCommitted
	case was.state == Ongoing && is.state == PrepareAbort:
		kind, reason = event.TransactionAborted, is.abortReason
	case was.state.isPrepared() && !is.state.isPrepared() && partitions > 0:
		kind = event.TransactionCompleted
	default:
		return
	}
	m.coordinator.env.Event.Emit(&event.Event{
		Kind: kind, Reason: reason, TransactionalID: was.id, ProducerID: was.producer.ID,
		Epoch: int32(was.producer.Epoch), Len: int64(partitions), Peer: -1, Offset: -1,
	})
}
