package coordinators

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I28 for partitions that are added to a topic while a group has offsets of it. Unless the nodes
// have Kafka's defaults, each gets an offset. No other partition gets one without a client.

// reading is the time in which a group has had committed offsets of a topic without a gap.
type reading struct {
	topicID    string
	offsets    int
	partitions int // that the topic had when it began, or more
}

// noteReading takes the committed change of an offset.
func (c *Checker) noteReading(g *GroupLog, k coordlog.Key, change coordlog.Change) {
	r := g.readings[k.Name]
	if r == nil {
		r = &reading{}
		g.readings[k.Name] = r
	}
	if change.Old != nil {
		r.offsets--
	}
	if change.New == nil {
		return
	}
	// An offset with its own retention has an old format, which cannot name its topic.
	id := coordlog.ReadOffset(change.New.Value).TopicID
	if r.offsets++; r.offsets > 1 || change.Old != nil {
		if id == r.topicID {
			return
		}
	}
	r.topicID = ""
	if img := c.NewestImage(); img != nil && img.Topic(k.Name) != nil {
		r.topicID, r.partitions = id, len(img.Topic(k.Name).Partitions)
	}
}

// auditAddedPartitions runs at the end. A coordinator stores no such offsets if it is short of
// memory, and repeats a failed write only with its next cleanup.
func (c *Causes) auditAddedPartitions(r *logmodel.Replica, _ inspect.Replica) {
	l := c.CoordinatorLog(r.Partition)
	if l == nil || l.kind != coordlog.Groups || !r.IsNewestLeader() {
		return
	}
	n, cfg := c.server(r.Node.ID), c.nodes.Config(r.Node.ID)
	s := n.shards[r.Partition.ID]
	if s == nil || cfg.HasKafkaDefaults() || cfg.StateMaxBytes() > 0 ||
		millis(c.number(n, "offsets.retention.check.interval.ms")) > time.Second {
		return
	}
	c.FollowCommitted(l)
	for _, id := range slices.Sorted(maps.Keys(l.groups)) {
		p, isSkipped := c.skippedPartition(s, id)
		if check := c.ledger.Compare(judge.I28); isSkipped &&
			!check.Waives(judge.OffsetsLost, l.mayHaveLost(l.groups[id])) {
			c.fail(check, s, id, "has no offset of group %s for %s, which was added while the group "+
				"read the topic", id, p)
		}
	}
}

// skippedPartition returns an added partition that has never had an offset.
func (c *Causes) skippedPartition(s *shard, group string) (p event.Partition, isSkipped bool) {
	g := s.log.groups[group]
	for _, name := range slices.Sorted(maps.Keys(g.readings)) {
		r, t := g.readings[name], c.Inspector.Image(s.id).Topic(name)
		if r.offsets == 0 || t == nil || r.topicID != string(t.ID[:]) {
			continue
		}
		for i := r.partitions; i < len(t.Partitions); i++ {
			if p = (event.Partition{Topic: name, Index: int32(i)}); len(g.offsets[p]) == 0 {
				return p, true
			}
		}
	}
	return p, false
}

// checkOwnOffset takes an offset that a coordinator appends without a client's commit. It replaces
// no other, and a start at 0 is only for a partition that its topic did not have from the start.
func (c *Causes) checkOwnOffset(s *shard, g *liveGroup, k coordlog.Key, change coordlog.Change) {
	o := coordlog.ReadOffset(change.New.Value)
	if !o.IsOwn {
		return
	}
	check := c.ledger.Compare(judge.I28)
	if change.Old != nil {
		if old := coordlog.ReadOffset(change.Old.Value); !old.IsOwn && old.TopicID == o.TopicID {
			c.fail(check, s, g.id, "replaced %s, which a client had committed", k)
		}
	}
	if o.Offset >= 0 && int64(k.Partition) < c.createdWith[o.TopicID] {
		c.fail(check, s, g.id, "set %s to %d, though that partition was not added", k, o.Offset)
	}
}
