package tier

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

// A leader copies only below the last stable offset, so it knows the outcome of each transaction
// that is open at a segment's end. It records them with the segment. If the markers are then lost
// with the last disk, the coordinator has forgotten them, and the repeater writes them again.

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
