package compaction

import (
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I34 for compaction: a record that the cleaner keeps is unchanged. Consumers have usually read it
// before that.

// checkRetained compares the records of a batch that a cleaner wrote with those that the leader
// wrote. The leader's are unknown if the topic was not compacted then.
func (c *Checker) checkRetained(r *logmodel.Replica, written []logmodel.Keyed, b record.Batch) {
	_ = b.Each(&c.Records, func(x record.Record) error { // I13 reports a corrupt batch
		if int(x.OffsetDelta) >= len(written) {
			return nil
		}
		check := c.ledger.Compare(judge.I34)
		if old := written[x.OffsetDelta]; old.Digest != logmodel.DigestOf(b, x) {
			check.Fail("P8", c.Did(r.Node.ID, "compacted its log"),
				"record %s has another timestamp, key, value or header on broker %d than its "+
					"leader wrote",
				logmodel.RecordName(r.Partition.ID, old.Offset), r.Node.ID)
		}
		return nil
	})
}
