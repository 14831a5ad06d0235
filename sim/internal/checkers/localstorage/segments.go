package localstorage

import (
	"fmt"
	"strconv"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

func segmentFile(r *logmodel.Replica, base int64, suffix string) string {
	return fmt.Sprintf("%s%020d%s", r.Partition.Dir, base, suffix)
}

// checkSwap (I13) requires a cleaned segment to have its durable name before the old ones go. No
// power loss can show this: a simulated disk keeps the order of directory operations, which POSIX
// does not promise.
func (c *Checker) checkSwap(r *logmodel.Replica, e *event.Event) {
	node, id, name := r.Node.ID, r.Partition.TopicID, segmentFile(r, e.Offset, ".log.swap")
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
	node, id, name := r.Node.ID, r.Partition.TopicID, segmentFile(r, bases[0], ".snapshot")
	check := c.ledger.Compare(judge.I13)
	if c.Inspector.File(node, id, name) != nil && len(c.Inspector.Durable(node, id, name)) == 0 {
		check.Fail("P8", c.Did(node, "lost its power"),
			"broker %d has deleted the segments before %s, which is not fsynced", node, name)
	}
}

// watchSegmentAge calls checkSegmentAge if the first append after a restart causes no roll.
func (c *Checker) watchSegmentAge(on *logmodel.Hooks) {
	reopened := map[*logmodel.Replica]bool{}
	on.After[event.Recovered].Add(func(r *logmodel.Replica, _ *event.Event) { reopened[r] = true })
	for _, kind := range []event.Kind{event.SegmentRolled, event.Truncated} {
		on.After[kind].Add(func(r *logmodel.Replica, _ *event.Event) { delete(reopened, r) })
	}
	on.After[event.Appended].Add(func(r *logmodel.Replica, e *event.Event) {
		if reopened[r] {
			delete(reopened, r)
			c.checkSegmentAge(r, e.Batch)
		}
	})
}

// checkSegmentAge (I13) requires segment.ms to count from a segment's first batch. If it counted
// from the restart, retention and compaction might never get the records of a slow topic.
func (c *Checker) checkSegmentAge(r *logmodel.Replica, appended record.Batch) {
	node, img, bases := r.Node.ID, c.Inspector.Image(r.Node.ID), c.SegmentBases(r)
	if img == nil || len(bases) == 0 || c.IsMoving(r) { // then the files are those of the old copy
		return
	}
	value, _ := img.ConfigValue(metadata.ResourceTopic, r.Partition.ID.Topic, "segment.ms")
	limit, _ := strconv.ParseInt(value, 10, 64)
	name := segmentFile(r, bases[len(bases)-1], ".log")
	first, _, err := record.Parse(c.Inspector.File(node, r.Partition.TopicID, name))
	if limit == 0 || err != nil || !first.CheckCRC() || first.MaxTimestamp() < 0 {
		return
	}
	age := appended.MaxTimestamp() - first.MaxTimestamp()
	if check := c.ledger.Compare(judge.I13); age > limit {
		check.Fail("P8", r.Node.LastEnd(), "broker %d appended to %s, whose first batch is %d ms "+
			"older, though segment.ms is %d", node, name, age, limit)
	}
}
