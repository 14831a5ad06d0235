package tiered

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I49, elections (P13): a leader that had an empty log, or won an unclean election among several
// replicas, continues after each segment whose copy had finished before the election. No lost disk
// excuses that. I39 checks that its log start keeps those segments.

// election names a leader epoch of a partition.
type election struct {
	partition *logmodel.Partition
	epoch     int32
}

// noteElection remembers the finished segments when a controller first writes a leader epoch. A
// deposed leader may finish more afterwards, of which its successor need not know.
func (c *Checker) noteElection(_ *logmodel.Node, e *event.Event) {
	if c.remote == nil || c.Promises.LimitsResume || e.Peer < 0 {
		return
	}
	x := election{c.Incarnation(e.Partition, e.TopicID), e.Epoch}
	if _, isKnown := c.remote.copiedBefore[x]; isKnown || x.partition.Tier == nil {
		return
	}
	c.followRemoteMetadata()
	c.remote.copiedBefore[x] = slices.DeleteFunc(slices.Clone(x.partition.Tier.Segments),
		func(g *logmodel.RemoteSegment) bool {
			return g.State != oracle.CopyFinished || len(g.Batches) == 0
		})
}

func (c *Checker) checkElected(r *logmodel.Replica, e logmodel.Election) {
	if c.remote == nil {
		return
	}
	p := r.Partition
	copied := c.remote.copiedBefore[election{p, e.Epoch}]
	if len(copied) == 0 || !c.mustResume(r) {
		return
	}
	for _, g := range copied {
		check := c.ledger.Compare(judge.I49)
		last := &p.Batches[g.Batches[len(g.Batches)-1]]
		isNewer := len(r.Slots) > 0 && p.Batches[r.Last()].Epoch > last.Epoch
		if r.End < g.End && !isNewer && g.State == oracle.CopyFinished &&
			slices.Contains(e.Lacks, g.Batches[len(g.Batches)-1]) &&
			!check.Waives(judge.TierDisabled, g.IsForfeited) {
			fail(check, p, c.Did(r.Node.ID, "became leader"), "leader %d continues %s at offset "+
				"%d, but %s has the records up to %d", r.Node.ID, p.ID, r.End, g, g.End)
			return
		}
	}
}

// mustResume reports whether the promise covers a new leader: its log was empty, or it has won
// an unclean election.
func (c *Checker) mustResume(r *logmodel.Replica) bool {
	img := c.Inspector.Image(r.Node.ID)
	if img == nil {
		return false
	}
	c.NoteTierConfig(r.Partition, img)
	reg := r.Partition.In(img)
	hasResumed := c.remote.resumed[election{r.Partition, r.Epoch}]
	return reg != nil && (r.End == r.LogStart || hasResumed || reg.Recovering)
}

func (c *Checker) noteResumed(r *logmodel.Replica, e *event.Event) {
	if c.remote != nil {
		c.remote.resumed[election{r.Partition, e.Epoch}] = true
	}
}
