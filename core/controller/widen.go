package controller

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
)

// internalKeys are the broker keys with which an operator chooses an internal topic's replication.
var internalKeys = []struct{ topic, replicas, minISR string }{
	{"__consumer_offsets", keyOffsetsReplicas, keyMinInsyncReplicas},
	{
		"__transaction_state",
		"transaction.state.log.replication.factor", "transaction.state.log.min.isr",
	},
	{
		"__share_group_state",
		"share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr",
	},
	{
		remoteLogMetadata, "rlmm.config.remote.log.metadata.topic.replication.factor",
		"rlmm.config.remote.log.metadata.topic.min.isr",
	},
}

// widenedTogether is how many partitions of a topic get new replicas at a time.
const widenedTogether = 10

// widenInternalTopics gives three replicas to the internal topics that a smaller cluster created,
// unless a file sets their replication factor. The topics of clients keep their replicas, because
// copying those could fill the disks.
//
// It waits for the third broker. With two replicas, each restart would stop the coordinators.
func (c *Controller) widenInternalTopics() {
	brokers := slices.DeleteFunc(c.usableBrokers(), func(b usableBroker) bool {
		return b.fenced || c.isPresumedDown(b.id)
	})
	if len(brokers) < fullReplicas {
		return
	}
	for _, keys := range internalKeys {
		t := c.img.Topic(keys.topic)
		if t == nil || c.isSetInAFile(keys.replicas) {
			continue
		}
		records := c.widenings(t, brokers)
		if len(records) == 0 {
			continue
		}
		note := fmt.Sprintf("adding replicas to %d partitions of %s, which has fewer than %d",
			len(records), t.Name, fullReplicas)
		if c.storedMinISR(metadata.ResourceTopic, t.Name) == 1 && !c.isSetInAFile(keys.minISR) {
			raised := c.configRecords([]metadata.Record{topicMinISR(t.Name, fullMinISR)})
			records = append(raised, records...)
		}
		c.writeRaised(records, note)
		return // the controller may have resigned
	}
}

// widenings begin the next reassignments of a topic. They wait while a partition lacks an in-sync
// replica, because a higher min.insync.replicas could stop its writes.
func (c *Controller) widenings(t *metadata.Topic, brokers []usableBroker) (records []metadata.Record) {
	room := widenedTogether
	var narrow []*metadata.Partition
	for _, p := range t.Partitions {
		switch a := assignmentOf(p); {
		case len(p.ISR) < min(len(a.original()), fullMinISR):
			return nil
		case a.isReassigning():
			room--
		case len(p.Replicas) < fullReplicas:
			narrow = append(narrow, p)
		}
	}
	for _, p := range narrow[:min(len(narrow), max(room, 0))] {
		if r, f := c.alterReassignment(p.Key(), c.widened(p, brokers), true, false); f == nil {
			records = append(records, r)
		}
	}
	return records
}

// widened returns a partition's replicas with further brokers, from other racks if possible.
func (c *Controller) widened(p *metadata.Partition, brokers []usableBroker) []int32 {
	replicas := slices.Clone(p.Replicas)
	inRackOf := func(id int32) (count int) {
		for _, replica := range replicas {
			if b := c.img.Broker(replica); b != nil && b.Rack == c.img.Broker(id).Rack {
				count++
			}
		}
		return count
	}
	inRandomOrder := newPlacer(c.rand, brokers).next(len(brokers))
	for len(replicas) < fullReplicas {
		replicas = append(replicas, slices.MinFunc(minus(inRandomOrder, replicas),
			func(a, b int32) int { return cmp.Compare(inRackOf(a), inRackOf(b)) }))
	}
	return replicas
}
