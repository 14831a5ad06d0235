package check

import (
	"github.com/lockstep/lockstep/core/event"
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

// timestampAt is the timestamp of the batch's record at an offset.
func (b *batch) timestampAt(offset int64) int64 {
	if i := offset - b.base; i >= 0 && i < int64(len(b.timestamps)) {
		return b.timestamps[i]
	}
	return b.maxTimestamp
}

// firstSince is the batch's first offset from an offset on whose record is not older than a
// timestamp; none if it has no such record.
func (b *batch) firstSince(timestamp, from int64) int64 {
	for offset := max(b.base, from); offset < b.next && b.maxTimestamp >= timestamp; offset++ {
		if b.timestampAt(offset) >= timestamp {
			return offset
		}
	}
	return none
}

// lostLatest reports whether a log starts within a batch, after that batch's latest record.
func (r *replica) lostLatest(start int64) bool {
	i := r.slotAt(start)
	if i == len(r.slots) {
		return false
	}
	b := r.at(i)
	return b.timestamps != nil && b.firstSince(b.maxTimestamp, b.base) < start
}

// StoredAs returns the checksum of a batch that a broker wrote as leader, found by its base offset,
// record count and latest timestamp. A topic that recompresses batches or stamps them with the
// broker's time stores another checksum than the producer sent.
func (s *State) StoredAs(
	broker int32, id event.Partition, offset int64, count int, maxTimestamp int64,
) (crc uint32, found bool) {
	for _, p := range s.partitions { // a deleted topic may have had the name
		for i := len(p.leaders) - 1; i >= 0 && p.id == id; i-- {
			if p.leaders[i].node != broker {
				continue
			}
			if at := p.lookup(none, p.leaders[i].epoch, offset); at >= 0 {
				if b := &p.batches[at]; b.next == offset+int64(count) && b.maxTimestamp == maxTimestamp {
					return b.crc, true
				}
			}
		}
	}
	return 0, false
}
