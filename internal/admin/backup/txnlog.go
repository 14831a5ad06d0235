package backup

import (
	"maps"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// never is the offset of a record that has not been written.
const never = math.MaxInt64

// transaction is one transaction as its coordinator recorded it. Offsets are those of batches in
// its partition of __transaction_state.
type transaction struct {
	producer int64
	epoch    int16                     // in its last record before the completion
	added    map[event.Partition]int64 // where each partition joined it
	isCommit bool

	prepared, completed     int64 // offsets, or never
	preparedMs, completedMs int64 // by the coordinator's clock
}

// txnLog reads one partition of __transaction_state.
type txnLog struct {
	current   map[string]*transaction // by transactional id: not completed
	completed []*transaction          // in the window, in log order
}

func (t *txnLog) forgetCompleted() { t.completed = nil }

// all returns the transactions of the window. Those of one producer are in their order.
func (t *txnLog) all() []*transaction {
	all := slices.Clone(t.completed)
	for _, id := range slices.Sorted(maps.Keys(t.current)) {
		all = append(all, t.current[id])
	}
	return all
}

// add ignores records that do not parse, as a coordinator does. named may be nil.
func (t *txnLog) add(b record.Batch, inWindow bool, named map[event.Partition]bool) {
	_ = b.Each(nil, func(r record.Record) error {
		k, v := kmsg.NewTxnMetadataKey(), kmsg.NewTxnMetadataValue()
		if k.ReadFrom(r.Key) != nil || k.Version != 0 || r.Value != nil && v.ReadFrom(r.Value) != nil {
			return nil
		}
		id, at, ms := k.TransactionalID, b.BaseOffset(), b.BaseTimestamp()+r.TimestampDelta
		isActive := v.State == kmsg.TransactionStateOngoing || isPrepared(v.State)
		if x := t.current[id]; x != nil && (!isActive || x.prepared != never) {
			x.completed, x.completedMs = at, ms
			delete(t.current, id)
			if inWindow {
				t.completed = append(t.completed, x)
			}
		}
		if !isActive {
			return nil
		}
		if t.current[id] == nil {
			t.current[id] = &transaction{prepared: never, completed: never}
		}
		t.current[id].update(&v, at, ms, named)
		return nil
	})
}

func isPrepared(s kmsg.TransactionState) bool {
	return s == kmsg.TransactionStatePrepareCommit || s == kmsg.TransactionStatePrepareAbort
}

func (x *transaction) update(v *kmsg.TxnMetadataValue, at, ms int64,
	named map[event.Partition]bool) {
	before := x.added
	x.producer, x.epoch, x.added = v.ProducerID, v.ProducerEpoch, map[event.Partition]int64{}
	for _, t := range v.Topics {
		for _, index := range t.Partitions {
			p := event.Partition{Topic: t.Topic, Index: index}
			x.added[p] = at
			if earlier, ok := before[p]; ok {
				x.added[p] = earlier
			}
			if named != nil {
				named[p] = true
			}
		}
	}
	if isPrepared(v.State) {
		x.prepared, x.preparedMs = at, ms
		x.isCommit = v.State == kmsg.TransactionStatePrepareCommit
	}
}

// changesWithin reports whether the transaction has a record between two offsets.
func (x *transaction) changesWithin(from, to int64) bool {
	within := func(at int64) bool { return from <= at && at < to }
	for _, at := range x.added { // order: any
		if within(at) {
			return true
		}
	}
	return within(x.prepared) || within(x.completed)
}

// mayOwn reports whether the producer epoch and the outcome of a run fit the transaction.
func (x *transaction) mayOwn(r run) bool {
	if r.marker != nil {
		return x.prepared != never && x.epoch == r.epoch && x.isCommit == r.marker.isCommit
	}
	return x.epoch == r.epoch || x.prepared != never && x.epoch-1 == r.epoch // KIP-890 bumps it
}
