package localstorage

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I14: a log starts at most at its high watermark; the metadata log at most where a snapshot ends.

func (c *Checker) checkLogStart(r *logmodel.Replica, log inspect.Replica) {
	start, hw, end := log.LogStartOffset(), log.HighWatermark(), log.LogEndOffset()
	if check := c.ledger.Compare(judge.I14); start > hw || hw > end {
		check.Fail(r.Safety("P3"),
			c.Did(r.Node.ID, fmt.Sprintf("moved its log start offset to %d", start)),
			"%s on broker %d starts at %d, has its high watermark at %d and ends at %d",
			r.Partition.ID, r.Node.ID, start, hw, end)
	}
	check := c.ledger.Compare(judge.I10)
	if r.Partition.ID == event.MetadataPartition && start > 0 && c.newestSnapshot(r) < start &&
		!r.IsSpared(c.ledger, judge.I10) {
		check.Fail("P4", c.Did(r.Node.ID, fmt.Sprintf("moved its log start offset to %d", start)),
			"the metadata log of node %d starts at %d, but no snapshot covers the offsets below",
			r.Node.ID, start)
	}
}

// checkFirstSegment: the files hold what lies above the local start offset.
func (c *Checker) checkFirstSegment(r *logmodel.Replica, log inspect.Replica) {
	if c.ledger.Waives(judge.I14, judge.FilesChanging, c.IsBeingReplaced(r)) {
		return
	}
	for _, name := range c.Inspector.Files(r.Node.ID, r.Partition.TopicID, r.Partition.Dir) {
		base, ok := logmodel.SegmentBase(name, r.Partition.Dir)
		if !ok {
			continue
		}
		check := c.ledger.Compare(judge.I14)
		if start := logmodel.LocalStartOf(log); base > start {
			check.Fail(r.Safety("P3"), c.causeInFiles(r, base),
				"%s on broker %d starts at %d, but its first segment begins at %d", r.Partition.ID,
				r.Node.ID, start, base)
		}
		return
	}
}

// newestSnapshot is where the newest metadata snapshot on a node's disk ends; 0 if there is none.
func (c *Checker) newestSnapshot(r *logmodel.Replica) (end int64) {
	for _, name := range c.Inspector.Files(r.Node.ID, r.Partition.TopicID, r.Partition.Dir) {
		base, ok := strings.CutPrefix(name, r.Partition.Dir)
		if !ok || !strings.HasSuffix(base, ".checkpoint") || len(base) < 20 {
			continue
		}
		if at, err := strconv.ParseInt(base[:20], 10, 64); err == nil {
			end = max(end, at)
		}
	}
	return end
}
