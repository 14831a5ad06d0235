package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// topic is the one topic that a cluster has at a time.
const topic = "bench"

// createTopic creates the topic of a row, with a replica in each zone, and waits for its leaders.
func (c *cluster) createTopic(ctx context.Context, r *row) error {
	c.hasTopic = true
	if c.program == ceilingProgram {
		return nil
	}
	if c.program == bareProgram {
		return c.restartBare(ctx, r)
	}
	if left := c.files(topic + "-*"); len(left) > 0 { // TopicAlreadyExists is no error below
		return fmt.Errorf("an earlier topic has left %s", left[0])
	}
	settings := map[string]string{}
	if len(c.nodes) > 1 {
		settings["min.insync.replicas"] = "2"
	}
	if c.isBroker() {
		maps.Copy(settings, r.Topic)
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{
		{Topic: topic, NumPartitions: -1, ReplicationFactor: -1},
	}
	t := &req.Topics[0]
	for key, value := range settings {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	for p := range r.partitions() {
		t.ReplicaAssignment = append(t.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: c.replicasOf(r, p)})
	}
	if !c.isBroker() {
		t.NumPartitions, t.ReplicationFactor, t.ReplicaAssignment = r.partitions(), 1, nil
	}
	return c.admin(func(client *kgo.Client, admin *kadm.Client) error {
		resp, err := req.RequestWith(ctx, client)
		if err == nil {
			err = unlessRepeated(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
		}
		if err != nil {
			return fmt.Errorf("creating the topic: %w", err)
		}
		return c.awaitTopic(ctx, r)
	})
}

// unlessRepeated drops the errors of a creation or deletion that has already taken effect. A broker
// repeats the request if the controller changes meanwhile. Callers wait for the effect itself.
func unlessRepeated(err error) error {
	if errors.Is(err, kerr.TopicAlreadyExists) || errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil
	}
	return err
}

// preferredLeader is the node that leads a partition while all nodes are healthy.
func (c *cluster) preferredLeader(partition int32) *node {
	return c.nodes[int(partition)%len(c.nodes)]
}

func (c *cluster) replicasOf(r *row, partition int32) (ids []int32) {
	for i := range int32(r.replicas()) {
		ids = append(ids, c.preferredLeader(partition+i).ID)
	}
	return ids
}

// awaitTopic waits until each node reports all replicas in sync and the preferred leaders, and
// until those serve their partitions.
func (c *cluster) awaitTopic(ctx context.Context, r *row) error {
	for _, n := range c.nodes {
		if err := c.awaitMetadata(ctx, r, n); err != nil {
			return err
		}
	}
	return c.admin(func(_ *kgo.Client, admin *kadm.Client) error {
		return awaitLeaders(ctx, admin, int(r.partitions()), topic)
	})
}

// awaitLeaders waits until leaders serve so many partitions of the topics.
func awaitLeaders(ctx context.Context, admin *kadm.Client, partitions int, topics ...string) error {
	return harness.Poll(ctx, "the leaders of the topic", func() error {
		ends, err := admin.ListEndOffsets(ctx, topics...)
		responded := 0
		ends.Each(func(kadm.ListedOffset) { responded++ })
		if err == nil && responded < partitions {
			err = fmt.Errorf("%d of %d partitions responded", responded, partitions)
		}
		return errors.Join(err, ends.Error())
	})
}

func (c *cluster) awaitMetadata(ctx context.Context, r *row, n *node) error {
	client, err := pollingClient(n.Addr)
	if err != nil {
		return err
	}
	defer client.Close()
	return n.await(ctx, "to report all replicas in sync", func() error {
		req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(topic)}}}
		resp, err := req.RequestWith(ctx, client.SeedBrokers()[0])
		if err != nil {
			return err
		}
		partitions := resp.Topics[0].Partitions
		if len(partitions) < int(r.partitions()) {
			return fmt.Errorf("it lists %d of %d partitions", len(partitions), r.partitions())
		}
		for _, p := range partitions {
			if len(p.ISR) < r.replicas() || p.Leader < 0 {
				return fmt.Errorf("partition %d has leader %d and ISR %v", p.Partition, p.Leader, p.ISR)
			}
		}
		for _, p := range partitions {
			if p.Leader != p.Replicas[0] {
				return errors.Join(fmt.Errorf("partition %d has leader %d", p.Partition, p.Leader),
					electPreferredLeaders(ctx, client, partitions))
			}
		}
		return nil
	})
}

func electPreferredLeaders(
	ctx context.Context, client *kgo.Client, partitions []kmsg.MetadataResponseTopicPartition,
) error {
	var moved kadm.TopicsSet
	for _, p := range partitions {
		if p.Leader != p.Replicas[0] {
			moved.Add(topic, p.Partition)
		}
	}
	_, err := kadm.NewClient(client).ElectLeaders(ctx, kadm.ElectPreferredReplica, moved)
	return err
}

// deleteTopic returns when the topic's files are deleted, and with them their page cache.
func (c *cluster) deleteTopic(ctx context.Context) error {
	if !c.hasTopic {
		return nil
	}
	c.hasTopic = false
	if c.program == ceilingProgram { // whose file has no name
		c.nodes[0].Kill()
		return c.nodes[0].start()
	}
	if c.program == bareProgram {
		return c.stopBare()
	}
	err := c.admin(func(_ *kgo.Client, admin *kadm.Client) error {
		_, err := admin.DeleteTopic(ctx, topic)
		return unlessRepeated(err)
	})
	if err != nil {
		return fmt.Errorf("deleting the topic: %w", err)
	}
	return harness.Poll(ctx, "the deletion of the topic", func() error {
		if left := c.files(topic + "-*"); len(left) > 0 {
			return fmt.Errorf("%s exists", left[0])
		}
		return nil
	})
}

// files are the files of all nodes' log directories that match a pattern.
func (c *cluster) files(pattern string) []string {
	matches, _ := filepath.Glob(filepath.Join(c.dir, "*", "data", pattern))
	return matches
}

// segments is the number of segments of the topic's first partition; 0 but for brokers.
func (c *cluster) segments() int {
	files, _ := filepath.Glob(filepath.Join(c.preferredLeader(0).DataDir, topic+"-0", "*.log"))
	return len(files)
}
