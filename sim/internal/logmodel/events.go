package logmodel

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/inspect"
)

// Observe applies an event to the model.
func (c *Cluster) Observe(o *inspect.Observation) {
	c.Now, c.Seq = o.T, o.Seq
	n, e := c.Node(o.Node), o.Event
	call(c.On.Event, n, e)
	if e.Partition.Topic != "" && isOfReplica(e.Kind) {
		c.observeReplica(n, e)
		return
	}
	call(c.On.BeforeNode[e.Kind], n, e)
	c.applyToNode(n, e)
	call(c.On.AfterNode[e.Kind], n, e)
}

func (c *Cluster) applyToNode(n *Node, e *event.Event) {
	switch e.Kind {
	case event.NodeStarting:
		c.onNodeStarting(n)
	case event.NodeStopped:
		c.end(n, false)
	case event.MetadataApplied:
		if e.Offset > c.ImageEnd {
			c.ImageEnd, c.imageFrom = e.Offset, n
		}
	case event.NodeReady:
		n.Serves = true
	case event.NodeStopping:
		n.Stopping = true
	case event.ControllerActive:
		n.Term = e.Epoch
	case event.BrokerRegistered:
		c.onBrokerRegistered(n, e)
	case event.BrokerFenced:
		c.Node(e.Peer).Fenced = c.Now
	case event.PartitionChanged:
		c.noteVacancy(n, c.Incarnation(e.Partition, e.TopicID), e)
	case event.UncleanElection:
		c.onUncleanElection(n, e)
	}
}

// isOfReplica reports whether an event that names a partition is about the node's own replica.
func isOfReplica(k event.Kind) bool {
	switch k {
	case event.PartitionChanged, event.UncleanElection, event.RecoveryWaiting, event.LogsCompared,
		event.DeadLettersLost, event.DeadLettersWaiting, event.RemoteSegmentDeleted,
		event.ReplicaOffline: // it may have no log
		return false
	}
	return true
}

func (c *Cluster) observeReplica(n *Node, e *event.Event) {
	r := c.Replica(n, c.PartitionOf(n, e))
	if e.TopicID != r.Partition.TopicID &&
		(e.Kind == event.Recovered || e.Kind == event.ReplicaRemoved) {
		return // the directory has no topic yet: its broker or its disk died while it was made
	}
	if e.Kind == event.Recovered && r.Damage() != nil && c.HasTwins(r) {
		return // the node sets one aside, and then reports the other again
	}
	call(c.On.Before[e.Kind], r, e)
	if c.applyToReplica(r, e) {
		call(c.On.After[e.Kind], r, e)
	}
}

// applyToReplica returns false for an event that no log could have had. The model ignores it.
func (c *Cluster) applyToReplica(r *Replica, e *event.Event) bool {
	switch e.Kind {
	case event.Appended:
		return c.onAppended(r, e)
	case event.HighWatermark:
		return c.onHighWatermark(r, e)
	case event.RemoteStateRestored:
		return c.onRemoteStateRestored(r, e)
	case event.Written:
		r.Written = e.Offset
	case event.Truncated:
		c.onTruncated(r, e)
	case event.Recovered, event.LogAdopted: // the model has ignored the log while it had no topic id
		c.onRecovered(r, e)
	case event.LogStartMoved:
		c.onLogStartMoved(r, e)
	case event.RecordsCorrupt:
		r.Reported = r.Harm(harm.Corrupts, harm.Ever)
	case event.RecordsRepaired:
		r.wasRepaired = true
		if e.Offset <= r.Local() {
			r.repairedFrom = max(r.repairedFrom, e.Offset)
			r.Partition.RepairedFrom = max(r.Partition.RepairedFrom, e.Offset)
		}
		if r.Damage() != nil && r.Partition.Cleaned.To > 0 {
			c.adoptRepair(r, e.Offset, e.Offset+e.Len)
		}
	case event.LocalStartMoved:
		r.LocalStart = e.Offset
		c.mark(r, dirtyLogStart)
	case event.RemoteCopyFinished:
		r.onRemoteCopyFinished(e)
	case event.CleaningBegan:
		c.onCleaningBegan(r, e)
	case event.BatchRetained:
		r.onBatchRetained(e)
	case event.SegmentsReplaced:
		c.onSegmentsReplaced(r, e)
	case event.SegmentRolled:
		c.mark(r, dirtyProducers)
	case event.ReplicaRemoved:
		c.drop(r)
	default:
		c.applyToRole(r, e)
	}
	return true
}

func (c *Cluster) applyToRole(r *Replica, e *event.Event) {
	switch e.Kind {
	case event.BecameLeader:
		c.onBecameLeader(r, e)
	case event.BecameFollower:
		c.take(r, e.Epoch, Following)
		r.diverged = divergence{}
	case event.Diverged:
		r.diverged = divergence{leader: e.Peer, offset: e.Offset, seq: c.Seq}
	case event.IsrCommitted:
		c.onISRCommitted(r, e)
	case event.IsrProposed:
		c.onISRProposed(r, e)
	case event.IsrRejected:
		r.Proposed = r.Proposed[:0]
	case event.RaftBecame:
		c.onRaftBecame(r, e)
	case event.RaftHighWatermark:
		c.onRaftHighWatermark(r, e)
	case event.RaftVoted:
		r.Node.Vote = Vote{e.Epoch, e.Peer, c.Now}
	case event.RaftTruncated:
		r.Node.Voters.cut(e.Offset)
	case event.RaftVoters:
		r.Node.Voters.onReported(e)
	}
}
