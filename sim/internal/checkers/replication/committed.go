package replication

import (
	"fmt"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I1, the committed-prefix oracle: what a leader's high watermark has passed stays, at the same
// offset with the same epoch and bytes, in the log of every later leader.

// isSuperseded reports whether a checker passes over a leader epoch. A replica without a role has
// no epoch to compare.
func (c *Checker) isSuperseded(id judge.ID, p *logmodel.Partition, epoch int32) bool {
	return epoch == none || c.ledger.Waives(id, judge.LeaderSuperseded, p.IsEpochSuperseded(epoch))
}

// checkPrefix compares a replica's log below its own high watermark with what is committed.
func (c *Checker) checkPrefix(r *logmodel.Replica) {
	check := c.ledger.Compare(judge.I1)
	if c.isSuperseded(judge.I1, r.Partition, r.Epoch) || r.Agree() {
		return
	}
	if at := r.Partition.Committed.OffsetOf(r.Partition, r.AgreedCommit); at < r.HighWatermark {
		c.disagree(check, r, at)
	}
}

func (c *Checker) onDisagreeing(r *logmodel.Replica, offset int64) {
	c.disagree(c.ledger.Compare(judge.I1), r, offset)
}

func (c *Checker) disagree(check judge.Comparison, r *logmodel.Replica, offset int64) {
	p := r.Partition
	cause := c.CauseOfRemovalOr(p, p.Committed.Batches[r.AgreedCommit],
		c.Did(r.Node.ID, fmt.Sprintf("set its high watermark to %d", r.HighWatermark)))
	inLog(check, r).Fail(r.Safety("P3"), cause,
		"record %s below the high watermark %d of broker %d is not the one that was committed",
		logmodel.RecordName(p.ID, offset), r.HighWatermark, r.Node.ID)
}

// checkElected compares a new leader's log with everything that was committed before its epoch.
// Each batch that it lacks is a violation, or a loss that the configuration allows.
func (c *Checker) checkElected(r *logmodel.Replica, e logmodel.Election) {
	check := c.ledger.Compare(judge.I1)
	p, hasFailed := r.Partition, false
	if len(e.Lacks) == 0 || c.isSuperseded(judge.I1, p, e.Epoch) {
		return
	}
	for i, id := range e.Lacks {
		if p.Batches[id].Gone {
			continue // compaction had taken it from some replica before
		}
		x, holder := c.excuseOfLoss(r, id, p.Committed.RunOf(e.From+i), e.Epoch)
		switch {
		case check.Waives(x, true):
			c.AllowLoss(p, id, x)
			continue
		case hasFailed: // one violation is enough
		case holder != nil:
			c.violateLastCopy(check.As(judge.I21), r, holder, id, e.Epoch)
		default:
			b := &p.Batches[id]
			inLog(check, r).Fail(r.Safety(p.Topic.Promise()), c.CauseOfLoss(r, id),
				"record %s (%s) is missing from leader %d's log",
				logmodel.RecordName(p.ID, b.Base), c.KnownAs(p, b), r.Node.ID)
		}
		hasFailed = true
	}
}

// excuseOfLoss returns why the leader of an epoch may lack a committed batch, and a replica that
// still holds the batch.
func (c *Checker) excuseOfLoss(
	r *logmodel.Replica, id int32, in logmodel.CommitRun, epoch int32,
) (judge.Waiver, *logmodel.Replica) {
	if r.Partition.Batches[id].Next <= r.Partition.Start {
		return judge.Retained, nil
	}
	return c.reviewLoss(r, id, c.allowedLoss(r, id, in, epoch), in, epoch)
}
