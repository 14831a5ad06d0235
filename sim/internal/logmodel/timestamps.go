package logmodel

import (
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// timestampsOf returns the timestamp of each record of a batch, or nil if the header suggests that
// all have the same. The simulator's producers never give the first record the latest of several.
func timestampsOf(b record.Batch) (all []int64) {
	if b.IsLogAppendTime() || b.BaseTimestamp() == b.MaxTimestamp() {
		return nil
	}
	records, _ := oracle.Batch(b).Records() // I13 and the consumers report a corrupt batch
	for _, r := range records {
		all = append(all, r.Timestamp)
	}
	return all
}

// TimestampAt is the timestamp of the batch's record at an offset.
func (b *Batch) TimestampAt(offset int64) int64 {
	if i := offset - b.Base; i >= 0 && i < int64(len(b.Timestamps)) {
		return b.Timestamps[i]
	}
	return b.MaxTimestamp
}

// FirstSince is the batch's first offset from an offset on whose record is not older than a
// timestamp; none if it has no such record.
func (b *Batch) FirstSince(timestamp, from int64) int64 {
	for offset := max(b.Base, from); offset < b.Next && b.MaxTimestamp >= timestamp; offset++ {
		if b.TimestampAt(offset) >= timestamp {
			return offset
		}
	}
	return None
}
