package api_test

import (
	"errors"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// setTiered writes the record with which a controller of Apache Kafka changes a topic's tiering.
func (c *cluster) setTiered(topic, value string) {
	n := c.active()
	r := &metadata.ConfigRecord{
		ResourceType: metadata.ResourceTopic, ResourceName: topic,
		Name: "remote.storage.enable", Value: &value,
	}
	n.loop.After(0, func() {
		_, epoch := n.broker.Raft().LeaderAndEpoch()
		raw := metadata.MarshalAll([]metadata.Record{r}, metadata.DefaultVersion)
		if _, err := n.broker.Raft().Append(epoch, raw); err != nil {
			c.Error(err)
		}
	})
	c.wait(time.Second)
}

func TestOnlyAReplicaOfATieredTopicStops(t *testing.T) {
	c := start(t, 3)
	replica := c.follower()
	req := createRequest("orders", -1, -1)
	req.Topics[0].ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{
		{Replicas: []int32{replica.id}},
	}
	c.code("create", ask[*kmsg.CreateTopicsResponse](c.client(), req).Topics[0].ErrorCode, nil)
	c.setTiered("orders", "true")
	for _, n := range c.nodes {
		if err := n.broker.Failure(); errors.Is(err, core.ErrTieredStorage) != (n == replica) {
			t.Errorf("node %d, with the replica on %d: %v", n.id, replica.id, err)
		}
	}

	c.kill(replica)
	c.boot(replica, func(error) {})
	c.until("it refuses to join", func() bool { return replica.broker.Failure() != nil })
	if replica.broker.Replicas().Partition(event.Partition{Topic: "orders"}) != nil {
		t.Error("the broker hosts the partition")
	}

	c.setTiered("orders", "false")
	if err := c.restart(replica.id); err != nil {
		t.Errorf("tiering is only in the history of the metadata log: %v", err)
	}
}

func TestASimulationOfCopiesMayHostATieredTopic(t *testing.T) {
	c := start(t, 1, "internal.tiered.topics.allowed=true")
	c.code("create", ask[*kmsg.CreateTopicsResponse](c.client(), createRequest("orders", 1, 1)).Topics[0].ErrorCode, nil)
	c.setTiered("orders", "true")
	if err := c.nodes[0].broker.Failure(); err != nil {
		t.Error(err)
	}
}
