package cluster

import (
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

const keyMinISR = "min.insync.replicas"

// formerMinISR is the dynamic default that a cluster of an older release has stored.
func formerMinISR() metadata.Record {
	return &metadata.ConfigRecord{
		ResourceType: metadata.ResourceBroker, Name: keyMinISR, Value: new("1"),
	}
}

// defaultsAilment says which of Lockstep's defaults the controller has not given the cluster yet.
func (c *Cluster) defaultsAilment() string {
	o, img := &c.schedule.Options, c.NewestImage()
	if o.HasKafkaDefaults() || o.Cluster.IsRebuilt() {
		return ""
	}
	file := c.Controller().config // all nodes have the same values
	stored, _ := img.ConfigValue(metadata.ResourceBroker, "", keyMinISR)
	confirmed, _ := img.ConfigValue(metadata.ResourceBroker, "", keyMinISR+".confirmed")
	if stored == "1" && confirmed == "" && !file.IsSet(keyMinISR) {
		return "the cluster still has the default min.insync.replicas=1"
	}
	for _, t := range o.TopicPointers() {
		p := img.Partition(event.Partition{Topic: t.Name})
		if o.IsSafe() && p != nil && p.PartitionEpoch == 0 && len(p.Replicas) < t.RF {
			return fmt.Sprintf("%s was created with the replicas %v, want %d", p.Key(), p.Replicas, t.RF)
		}
	}
	usable := 0
	img.Brokers(func(b *metadata.Broker) bool {
		if b.Active() && len(b.CordonedDirs) == 0 {
			usable++
		}
		return true
	})
	for _, internal := range [][2]string{
		{config.ConsumerOffsets, "offsets.topic.replication.factor"},
		{config.TransactionState, "transaction.state.log.replication.factor"},
		{config.ShareGroupState, "share.coordinator.state.topic.replication.factor"},
	} {
		t := img.Topic(internal[0])
		if t == nil || usable < 3 || len(c.retired) > 0 || file.IsSet(internal[1]) {
			continue
		}
		for _, p := range t.Partitions {
			if len(p.Replicas) < 3 {
				return fmt.Sprintf("%s has the replicas %v, among %d brokers", p.Key(), p.Replicas, usable)
			}
		}
	}
	return ""
}
