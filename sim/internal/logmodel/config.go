package logmodel

import (
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// What a topic promises follows its committed configuration: an operator may change it in the
// middle of a run. A broker learns of a change late, and the active controller early, so a checker
// of one node's act uses that node's own image.

// The topic configs that a promise depends on.
const (
	KeyMinISR         = "min.insync.replicas"
	keyUnclean        = "unclean.leader.election.enable"
	keyFlushMessages  = "flush.messages"
	keyRetentionMs    = "retention.ms"
	keyRetentionBytes = "retention.bytes"
	keyCleanupPolicy  = "cleanup.policy"
	keyDeleteRetain   = "delete.retention.ms"
)

// Configured is the topic as an image has it. What the image does not set is as the run promised.
func (c *Cluster) Configured(img *metadata.Image, name string) Topic {
	t := c.topic(name)
	for _, e := range img.Config(metadata.ResourceTopic, name) {
		n, _ := strconv.ParseInt(e.Value, 10, 64)
		switch e.Key {
		case KeyMinISR:
			t.MinISR = int(n)
		case keyUnclean:
			t.Unclean = e.Value == "true"
		case keyFlushMessages:
			t.FlushEveryAppend = n == 1
		case keyRetentionMs:
			t.RetentionMs = n
		case keyRetentionBytes:
			t.RetentionBytes = n
		case keyCleanupPolicy:
			t.Compact = strings.Contains(e.Value, "compact")
		case keyDeleteRetain:
			t.DeleteRetentionMs = n
		}
	}
	return t
}

// topic is what the run promised of a topic at first.
func (c *Cluster) topic(name string) Topic {
	if t, ok := c.Promises.Topics[name]; ok {
		return t
	}
	t := c.Promises.Default
	if name == event.MetadataPartition.Topic {
		t.FlushEveryAppend = false // it has no topic config, and the quorum decides when to fsync
	}
	return t
}

// refreshTopic takes a partition's topic from the newest committed image. What was promised for a
// while only is not promised: the model does not know which records were synced before
// flush.messages was set.
func (p *Partition) refreshTopic(c *Cluster, img *metadata.Image, reg *metadata.Partition) {
	entries := img.Config(metadata.ResourceTopic, p.ID.Topic)
	changed := len(entries) != len(p.config) || len(entries) > 0 && &entries[0] != &p.config[0]
	if !changed && p.Topic.RF == len(reg.Replicas) && p.Topic.adding == len(reg.Adding) {
		return
	}
	p.config = entries
	was := p.Topic
	p.Topic = c.Configured(img, p.ID.Topic)
	p.Topic.RF, p.Topic.adding = len(reg.Replicas), len(reg.Adding)
	if p.Registration.Known {
		p.Topic.FlushEveryAppend = p.Topic.FlushEveryAppend && was.FlushEveryAppend
	}
	p.Retention = p.Retention.Or(p.Topic.Retention())
	// A leader that does not know yet commits as before.
	p.leastISR = p.Topic.EffectiveMinISR()
	if p.Registration.Known {
		p.leastISR = min(p.leastISR, was.EffectiveMinISR())
	}
}

// MinISRAt is the min.insync.replicas that a node knows of.
func (c *Cluster) MinISRAt(node int32, p *Partition) int {
	img := c.Inspector.Image(node)
	if img == nil {
		return 1
	}
	t := c.Configured(img, p.ID.Topic)
	if reg := p.In(img); reg != nil {
		t.RF, t.adding = len(reg.Replicas), len(reg.Adding)
	}
	return t.EffectiveMinISR()
}

// KeepsELR reports whether the cluster keeps eligible leader replicas (KIP-966).
func KeepsELR(img *metadata.Image) bool { return img.Feature(controller.FeatureELR) >= 1 }

// hasPartitions reports whether there is anything to be eligible for: the first images have not
// even the features of the cluster.
func hasPartitions(img *metadata.Image) (has bool) {
	img.Partitions(func(*metadata.Partition) bool { has = true; return false })
	return has
}
