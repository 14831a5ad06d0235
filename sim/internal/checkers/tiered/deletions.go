package tiered

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I41, deletions (P13): an object is deleted only after DELETE_SEGMENT_STARTED. That record takes
// the last remote copy of a committed record only if a checkpointed log start offset is beyond the
// record, the topic is deleted, or an operator has disabled tiering. I14 checks the log start.

func (c *Checker) onDeleteStarted(g *logmodel.RemoteSegment, was oracle.RemoteState) {
	g.DeleteBegan = c.Now
	if was != oracle.CopyFinished {
		return // no broker has relied on it
	}
	p, t := g.Source, g.Source.Tier
	for _, id := range g.Batches {
		t.CopyOf(id).Live--
	}
	c.NoteTierConfig(p, c.Inspector.Image(g.Deleter))
	if p.Deleted || g.IsForfeited {
		return
	}
	for _, r := range p.Replicas {
		c.SampleTier(r)
	}
	check := c.ledger.Compare(judge.I41)
	for _, id := range g.Batches {
		b := &p.Batches[id]
		isNeeded := b.Next > min(t.DurableStart, p.Start) && !b.Gone && t.CopyOf(id).Live == 0
		if isNeeded && p.Committed.At(p, b.Base) == id {
			fail(check, p, c.Did(g.Deleter, "began to delete it"),
				"record %s (%s) loses its last remote copy with %s, though no replica has "+
					"checkpointed a log start offset beyond %d",
				logmodel.RecordName(p.ID, b.Next-1), c.KnownAs(p, b), g,
				min(t.DurableStart, p.Start))
			return
		}
	}
}

// CopyOfCluster stands for any node of a copy of the cluster.
const CopyOfCluster = -1

// ObjectDeleted says that a node's Delete has removed an object.
func (c *Checker) ObjectDeleted(node int32, key string, now scheduler.Instant) {
	c.Now = now
	c.followRemoteMetadata()
	k, _ := oracle.ParseObjectKey(key)
	g := c.remote.segments[k.ID]
	if g == nil {
		return // I40 has reported the object
	}
	delete(g.Objects, k.Suffix)
	if check := c.ledger.Compare(judge.I41); g.State < oracle.DeleteStarted {
		cause := c.Did(node, "deleted it")
		if node == CopyOfCluster {
			cause = "a copy of the cluster deleted it at " + judge.Seconds(now)
		}
		fail(check, g.Source, cause,
			"the .%s object of %s was deleted in the state %s", k.Suffix, g, g.State)
	}
}
