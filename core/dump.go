package core

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
)

// DumpCoordinator returns, as records, the state of the coordinator of a partition of an internal
// topic; see coordinator.Runtime.Dump.
func (b *Broker) DumpCoordinator(p event.Partition) (records []coordinator.Replayed, ok bool) {
	if b.groups == nil {
		return nil, false
	}
	switch p.Topic {
	case config.ConsumerOffsets:
		return b.groups.Runtime().Dump(p.Index)
	case config.TransactionState:
		return b.transactions.Dump(p.Index)
	case config.ShareGroupState:
		return b.shareState.Dump(p.Index)
	}
	return nil, false
}
