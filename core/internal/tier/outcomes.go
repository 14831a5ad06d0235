package tier

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

// A leader copies only below the last stable offset, so it knows the outcome of each transaction
// that is open at a segment's end. It records them with the segment. If the markers are then lost
// with the last disk, the resumed leader writes them again; the coordinator has forgotten them.

// outcomes tells how the transactions ended that are open at the end of a segment.
type outcomes struct {
	areKnown bool    // false for the copies of Apache Kafka and of earlier releases
	aborted  []int64 // producer ids; the other transactions were committed
}

// maxAborted keeps a record far below the size limit of the metadata topic.
const maxAborted = 4096

// outcomesHeader returns abortedHeader for a segment that ends before an offset, or nothing.
func outcomesHeader(log *storage.Log, end int64) []record.RecordHeader {
	if log.IsRebuilding() || end > log.LastStableOffset() {
		return nil
	}
	var value []byte
	for _, t := range log.AbortedTxns(end-1, end) {
		if t.LastOffset >= end {
			value = binary.BigEndian.AppendUint64(value, uint64(t.ProducerID))
		}
	}
	if len(value) > 8*maxAborted {
		return nil
	}
	return []record.RecordHeader{{Key: []byte(abortedHeader), Value: value}}
}

func parseOutcomes(value []byte) (o outcomes) {
	if o.areKnown = len(value)%8 == 0 && len(value) <= 8*maxAborted; o.areKnown {
		for id := range slices.Chunk(value, 8) {
			o.aborted = append(o.aborted, int64(binary.BigEndian.Uint64(id)))
		}
	}
	return o
}

// repeatMarkers has a resumed leader end the open transactions that are wholly in the store.
func (t *partition) repeatMarkers() {
	v := t.currentView()
	if v == nil || len(v.chain) == 0 || t.log().IsRebuilding() {
		return
	}
	last := v.chain[len(v.chain)-1]
	if !last.isWhole() || !last.outcomes.areKnown {
		return
	}
	for _, p := range t.log().Producers() {
		isLocal := func(b storage.ProducerBatch) bool { return b.LastOffset >= last.end }
		if 0 <= p.TxnFirstOffset && p.TxnFirstOffset < last.end &&
			!slices.ContainsFunc(p.Batches(), isLocal) {
			t.replica.RepeatMarker(p, !slices.Contains(last.outcomes.aborted, p.ProducerID))
		}
	}
}
