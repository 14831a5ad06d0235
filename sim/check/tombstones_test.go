package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

func keyedBatch(base int64, key, value []byte) record.Batch {
	b := record.NewBuilder(nil, record.BatchOptions{
		BaseOffset: base, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1, BaseTimestamp: 1,
	})
	b.Append(1, key, value)
	return b.Build()
}

// Broker 1 removes a tombstone that a later value of its key has replaced.
func TestTombstoneGoesOnlyWithTheValuesBeforeIt(t *testing.T) {
	for _, keepsValue := range []bool{false, true} {
		f := cluster(t, Topic{RF: 3, MinISR: 2, Compact: true})
		key := []byte("k")
		value, later := keyedBatch(3, key, []byte("old")), keyedBatch(5, key, []byte("new"))
		for _, b := range []record.Batch{value, keyedBatch(4, key, nil), later} {
			f.append(b, 1, 2, 3)
		}
		f.commit(0, 6, 1, 2, 3)
		f.emit(1, event.Event{Kind: event.CleaningBegan, Partition: orders, Offset: 3})
		if keepsValue {
			f.emit(1, event.Event{Kind: event.BatchRetained, Partition: orders, Batch: value})
		}
		f.emit(1, event.Event{Kind: event.BatchRetained, Partition: orders, Batch: later})
		f.emit(1, event.Event{Kind: event.SegmentsReplaced, Partition: orders, Offset: 3, Len: 3})
		if keepsValue {
			f.fires("I11", "P3", "the deleted value orders-2@3 is back", "tombstone orders-2@4")
		} else {
			f.silent()
		}
	}
}
