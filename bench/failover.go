package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// javaBackoff is the Java client's default of retry.backoff.ms. With its own defaults franz-go
// refreshes its metadata every 5 s at most, which hides any fail-over that is faster.
const javaBackoff = 100 * time.Millisecond

// measureFailover kills a node and writes to each partition that it led, with acks=all. The
// fail-over ends with the last acknowledgement. The next round starts the node again.
func measureFailover(ctx context.Context, t *trial) ([]result, error) {
	victim, err := t.chooseVictim(ctx)
	if err != nil {
		return nil, err
	}
	partitions := t.cluster.ledBy(victim, t.row)
	settings := [][]kgo.Opt{retryEvery(javaBackoff)}
	if t.row.defaultClient {
		settings = append(settings, []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner())})
	}
	var producers []*kgo.Client
	for _, options := range settings {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(t.cluster.addrs()...))...)
		if err != nil {
			return nil, err
		}
		defer client.Close()
		if _, err := writeTo(ctx, client, partitions); err != nil {
			return nil, err
		}
		producers = append(producers, client)
	}
	if err := t.settle(ctx); err != nil {
		return nil, err
	}
	killed := time.Now()
	victim.Kill()
	var seconds [2]float64
	var errs [2]error
	var wg sync.WaitGroup
	for i, client := range producers {
		wg.Go(func() {
			acknowledged, err := writeTo(ctx, client, partitions)
			seconds[i], errs[i] = acknowledged.Sub(killed).Seconds(), err
		})
	}
	wg.Wait()
	r := result{FailoverSeconds: seconds[0], DefaultClientSeconds: seconds[1]}
	return []result{r}, errors.Join(errs[:]...)
}

// measureReturn kills a node and starts it at once, as systemd does. The time ends when that node
// acknowledges a write. The partition has no other replica, so no other node can.
func measureReturn(ctx context.Context, t *trial) ([]result, error) {
	victim, err := t.chooseVictim(ctx)
	if err != nil {
		return nil, err
	}
	partitions := t.cluster.ledBy(victim, t.row)
	client, err := pollingClient(t.cluster.addrs()...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if _, err := writeTo(ctx, client, partitions); err != nil {
		return nil, err
	}
	if err := t.settle(ctx); err != nil {
		return nil, err
	}
	killed := time.Now()
	victim.Kill()
	if err = victim.start(); err == nil {
		err = victim.AwaitListener(ctx, victim.Addr)
	}
	if err != nil {
		return nil, err
	}
	acknowledged, err := writeTo(ctx, client, partitions)
	return []result{{RecoverySeconds: acknowledged.Sub(killed).Seconds()}}, err
}

// chooseVictim waits for a healthy cluster with the row's topic. It returns the active controller
// if the row kills that, and otherwise another node.
func (t *trial) chooseVictim(ctx context.Context) (victim *node, err error) {
	c := t.cluster
	if err = c.revive(ctx); err != nil {
		return nil, err
	}
	if !c.hasTopic {
		if err = t.createTopic(ctx, t.row); err == nil {
			err = c.writeToAll(ctx, t.row) // followers may still be creating their logs
		}
	}
	if err == nil {
		err = c.awaitTopic(ctx, t.row)
	}
	if err != nil {
		return nil, err
	}
	controller, err := c.activeController(ctx)
	if err != nil {
		return nil, err
	}
	if t.row.killsController {
		return c.nodes[controller-1], nil
	}
	return c.nodes[int(controller)%len(c.nodes)], nil
}

// revive starts the nodes that were killed, and waits until all nodes are ready.
func (c *cluster) revive(ctx context.Context) error {
	if len(c.pids()) == len(c.nodes) {
		return nil
	}
	return c.onEach(func(n *node) error {
		if !n.Running() {
			if err := n.start(); err != nil {
				return err
			}
		}
		return n.AwaitBrokers(ctx)
	})
}

// activeController is the id of the quorum's leader. Metadata responses name a random broker.
func (c *cluster) activeController(ctx context.Context) (id int32, err error) {
	req := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}}
	err = c.admin(func(client *kgo.Client, _ *kadm.Client) error {
		return harness.Poll(ctx, "the active controller", func() error {
			resp, err := req.RequestWith(ctx, client)
			if err == nil {
				err = kerr.ErrorForCode(resp.ErrorCode)
			}
			if err != nil {
				return err
			}
			p := resp.Topics[0].Partitions[0]
			if id = p.LeaderID; p.ErrorCode != 0 || id < 1 {
				return fmt.Errorf("the leader is %d, with error code %d", id, p.ErrorCode)
			}
			return nil
		})
	})
	return id, err
}

// ledBy is the partitions whose preferred leader a node is.
func (c *cluster) ledBy(n *node, r *row) (partitions []int32) {
	for p := range r.partitions() {
		if c.preferredLeader(p) == n {
			partitions = append(partitions, p)
		}
	}
	return partitions
}

func (c *cluster) writeToAll(ctx context.Context, r *row) error {
	var partitions []int32
	for p := range r.partitions() {
		partitions = append(partitions, p)
	}
	client, err := kgo.NewClient(append(retryEvery(javaBackoff), kgo.SeedBrokers(c.addrs()...))...)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = writeTo(ctx, client, partitions)
	return err
}

// writeTo writes a record to each partition, and returns the time of the last acknowledgement.
func writeTo(ctx context.Context, client *kgo.Client, partitions []int32) (time.Time, error) {
	// An idempotent producer keeps a record that it has sent even when ctx ends.
	defer context.AfterFunc(ctx, client.Close)()
	var records []*kgo.Record
	for _, p := range partitions {
		records = append(records, &kgo.Record{Topic: topic, Partition: p, Value: []byte("record")})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return time.Time{}, fmt.Errorf("producing: %w", err)
	}
	return time.Now(), nil
}
