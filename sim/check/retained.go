package check

import (
	"hash/crc32"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I34 for compaction: a record that the cleaner keeps is unchanged. Consumers have usually read it
// before that.

// digestOf sums up the timestamp, key, value and headers of a batch's record.
func digestOf(b record.Batch, r record.Record) uint64 {
	sum := uint64(b.BaseTimestamp() + r.TimestampDelta)
	if b.IsLogAppendTime() {
		sum = ^uint64(b.MaxTimestamp())
	}
	add := func(p []byte) {
		if sum = sum*1_000_003 + uint64(crc32.ChecksumIEEE(p)); p == nil {
			sum++
		}
	}
	add(r.Key)
	add(r.Value)
	for _, h := range r.Headers {
		add(h.Key)
		add(h.Value)
	}
	return sum
}

// checkRetained compares the records of a batch that a cleaner wrote with those that the leader
// wrote. The leader's are unknown if the topic was not compacted then.
func (s *State) checkRetained(r *replica, written []keyed, b record.Batch) {
	_ = b.Each(&s.records, func(x record.Record) error { // I13 reports a corrupt batch
		if int(x.OffsetDelta) >= len(written) {
			return nil
		}
		s.compared(judge.I34)
		if old := written[x.OffsetDelta]; old.digest != digestOf(b, x) {
			s.violate("P8", "I34", s.did(r.node.id, "compacted its log"),
				"record %s has another timestamp, key, value or header on broker %d than its leader wrote",
				recordName(r.part.id, old.offset), r.node.id)
		}
		return nil
	})
}
