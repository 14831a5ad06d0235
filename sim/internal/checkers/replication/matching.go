package replication

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I2, log matching: two replicas that have a batch of the same epoch at the same offset have the
// same bytes there. Since one leader writes in an epoch, it is enough to compare each batch with
// the one the leader wrote. The same prefix follows, because a batch continues the log it is
// appended to and epochs do not go back in it; where two logs differ below the high watermark
// committed.go notices.

func (c *Checker) checkAppend(r *logmodel.Replica, a logmodel.Append) {
	p, e := r.Partition, a.Event
	if check := c.ledger.Compare(judge.I2); a.Fit == logmodel.Misplaced {
		check.Fail("P3", c.Did(r.Node.ID, "appended it"), "broker %d appended %s after its log "+
			"end offset %d", r.Node.ID, logmodel.RecordName(p.ID, e.Offset), r.End)
	} else if a.Fit == logmodel.Unwritten {
		inLog(check, r).Fail(r.Safety("P3"), c.Did(r.Node.ID, "appended it"),
			"broker %d has record %s of epoch %d, which no leader of that epoch wrote",
			r.Node.ID, logmodel.RecordName(p.ID, e.Offset), e.Epoch)
	}
	if a.Known == none {
		return
	}
	if check := c.ledger.Compare(judge.I2); a.Fit == logmodel.Altered {
		cause := c.CauseOfRemovalOr(p, a.Known, c.Did(r.Node.ID, "appended other bytes"))
		inLog(check, r).Fail(r.Safety("P3"), cause,
			"record %s of epoch %d is not the same on broker %d as its leader had written it",
			logmodel.RecordName(p.ID, e.Offset), e.Epoch, r.Node.ID)
	}
}

// inLog has a violation in the metadata log reported as one of the quorum.
func inLog(check judge.Comparison, r *logmodel.Replica) judge.Comparison {
	if r.Partition.ID == event.MetadataPartition {
		return check.As(judge.I10)
	}
	return check
}
