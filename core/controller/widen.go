package controller

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
)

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
	if len(brokers) < config.FullReplicas {
		return
	}
	for _, keys := range config.InternalKeys {
		t := c.img.Topic(keys.Topic)
		if t == nil || c.isSetInAFile(keys.Replicas) {
			continue
		}
		records := c.widenings(t, brokers)
		if len(records) == 0 {
			continue
		}
		note := fmt.Sprintf("adding replicas to %d partitions of %s, which has fewer than %d",
			len(records), t.Name, config.FullReplicas)
		if c.storedMinISR(metadata.ResourceTopic, t.Name) == 1 && !c.isSetInAFile(keys.MinISR) {
			raised := c.configRecords([]metadata.Record{topicMinISR(t.Name, config.FullMinISR)})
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
		case len(p.ISR) < min(len(a.original()), config.FullMinISR):
			return nil
		case a.isReassigning():
			room--
		case len(p.Replicas) < config.FullReplicas:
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
	for len(replicas) < config.FullReplicas {
		replicas = append(replicas, slices.MinFunc(minus(inRandomOrder, replicas),
			func(a, b int32) int { return cmp.Compare(inRackOf(a), inRackOf(b)) }))
	}
	return replicas
}
