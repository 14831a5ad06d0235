package localstorage

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// checkSwap (I13) requires a cleaned segment to have its durable name before the old ones go. No
// power loss can show this: a simulated disk keeps the order of directory operations, which POSIX
// does not promise.
func (c *Checker) checkSwap(r *logmodel.Replica, e *event.Event) {
	node, id, name := r.Node.ID, r.Partition.TopicID, r.Partition.SegmentFile(e.Offset, ".log.swap")
	check := c.ledger.Compare(judge.I13)
	if len(c.Inspector.File(node, id, name)) > 0 && c.Inspector.Durable(node, id, name) == nil {
		check.Fail(r.Safety("P8"), c.Did(node, "compacted its log"),
			"broker %d replaces segments by %s, whose name is not fsynced", node, name)
	}
}

// checkFirstSnapshot (I13) runs at a power loss. If the first segment has a producer snapshot, that
// must survive: no batch is left from which a restart could derive it.
func (c *Checker) checkFirstSnapshot(r *logmodel.Replica, _ int64) {
	bases := c.SegmentBases(r)
	if len(bases) == 0 || len(r.Slots) == 0 || r.At(0).Base >= bases[0] {
		return // the log has deleted no batch
	}
	if r.Written < bases[0] {
		return // the log has started again at a lower offset, and its files have yet to follow
	}
	node, id, name := r.Node.ID, r.Partition.TopicID, r.Partition.SegmentFile(bases[0], ".snapshot")
	check := c.ledger.Compare(judge.I13)
	if c.Inspector.File(node, id, name) != nil && len(c.Inspector.Durable(node, id, name)) == 0 {
		check.Fail("P8", c.Did(node, "lost its power"),
			"broker %d has deleted the segments before %s, which is not fsynced", node, name)
	}
}
