package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// tieredUnderKafka has Kafka as the controller and as the leader of __remote_log_metadata.
func tieredUnderKafka(ctx context.Context, e *env) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: it takes two nodes of its own", errSkip)
	}
	store := filepath.Join(e.dir, e.name("store"))
	config, port, err := formatKafka(ctx, e)
	if err == nil {
		err = addLines(config, tieredSettings(store))
	}
	if err != nil {
		return err
	}
	first, stop, err := runKafka(ctx, e, config, port)
	if err != nil {
		return err
	}
	defer stop()
	data := filepath.Join(filepath.Dir(config), "data")
	t, err := filledTopic(ctx, e.at(&cluster{nodes: 1, bootstrap: first}), store, data)
	if err != nil {
		return err
	}
	joining, _, err := joiningBroker(e, data, port+1, func(config, cluster string) error {
		return quiet(ctx, e.dir, e.binary,
			"format", "--no-initial-controllers", "-c", config, "-t", cluster)
	})
	if err != nil {
		return err
	}
	c := &cluster{nodes: 1, log: filepath.Join(e.dir, "tiered-joined.log")}
	if err := c.start(ctx, e.binary, tieredSettings(store), "--config", joining); err != nil {
		return err
	}
	err = t.moveAndReturn(ctx, e.at(&cluster{nodes: 2, bootstrap: first}), data, dataOf(joining))
	return errors.Join(err, c.stop())
}

// tieredUnderLockstepd has lockstepd as the controller and as the leader of __remote_log_metadata.
func tieredUnderLockstepd(ctx context.Context, e *env) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: it takes two nodes of its own", errSkip)
	}
	store := filepath.Join(e.dir, e.name("store"))
	c, err := startLikeKafka(ctx, e.binary, e.dir, tieredSettings(store))
	if err != nil {
		return err
	}
	defer c.stop()
	data := filepath.Join(c.dir, "data")
	t, err := filledTopic(ctx, e.at(c), store, data)
	if err != nil {
		return err
	}
	var controller int
	if _, err := fmt.Sscanf(c.controllers, "127.0.0.1:%d", &controller); err != nil {
		return err
	}
	joining, addr, err := joiningBroker(e, data, controller, func(config, cluster string) error {
		_, err := e.java(ctx, "", storageTool,
			"format", "--no-initial-controllers", "-c", config, "-t", cluster)
		return errors.Join(err, addLines(config, tieredSettings(store)))
	})
	if err != nil {
		return err
	}
	_, stop, err := runKafkaAt(ctx, e, joining, addr)
	if err != nil {
		return err
	}
	defer stop()
	return t.moveAndReturn(ctx, e.at(c), data, dataOf(joining))
}

// dataOf returns the log directory of a file that joiningBroker has written.
func dataOf(config string) string { return strings.TrimSuffix(config, ".properties") }

func filledTopic(ctx context.Context, e *env, store, data string) (*tieredTopic, error) {
	t := newTieredTopic(e, store)
	if err := t.create(ctx, e); err != nil {
		return nil, err
	}
	return t, t.fill(ctx, e, data)
}

// moveAndReturn moves the only replica from broker 1 to broker 2 and back. Both times the new
// replica starts from a remote segment that the other server has copied.
func (t *tieredTopic) moveAndReturn(ctx context.Context, e *env, data1, data2 string) error {
	if err := t.move(ctx, e, 2, data2); err != nil {
		return fmt.Errorf("on broker 2: %w", err)
	}
	if err := t.move(ctx, e, 1, data1); err != nil {
		return fmt.Errorf("back on broker 1: %w", err)
	}
	return nil
}

// move checks that a new replica knows the offsets, epochs and producers of the remote records.
func (t *tieredTopic) move(ctx context.Context, e *env, broker int32, data string) error {
	listed, err := t.listOffsets(ctx, e)
	if err != nil {
		return err
	}
	before, err := t.producers(ctx, e)
	if err != nil {
		return err
	}
	// Without local retention, the new replica keeps every record that it fetches.
	if err := t.alter(ctx, e, "local.retention.bytes=-2"); err != nil {
		return err
	}
	if err := t.reassign(ctx, e, broker); err != nil {
		return fmt.Errorf("reassigning: %w", err)
	}
	if err := t.agree(ctx, e, listed); err != nil {
		return err
	}
	if after, err := t.producers(ctx, e); err != nil || !maps.Equal(after, before) {
		return errors.Join(fmt.Errorf("the producers' sequences are %v, want %v", after, before), err)
	}
	if err := t.alter(ctx, e, "local.retention.bytes=1"); err != nil {
		return err
	}
	if err := t.fill(ctx, e, data); err != nil {
		return err
	}
	return t.check(ctx, e)
}

// reassign returns when the broker is the only replica and leads.
func (t *tieredTopic) reassign(ctx context.Context, e *env, broker int32) error {
	return e.withAdmin(func(admin *kadm.Client) error {
		var req kadm.AlterPartitionAssignmentsReq
		req.Assign(t.name, 0, []int32{broker})
		var last error
		err := await(ctx, func() (bool, error) { // the broker may not be registered yet
			resp, err := admin.AlterPartitionAssignments(ctx, req)
			last = errors.Join(err, resp.Error())
			return last == nil, nil
		})
		if err != nil {
			return errors.Join(last, err)
		}
		return await(ctx, func() (bool, error) {
			topics, err := admin.ListTopics(ctx, t.name)
			p := topics[t.name].Partitions[0]
			return p.Leader == broker && slices.Equal(p.Replicas, []int32{broker}), err
		})
	})
}

// producers returns the last sequence number of each producer id that the leader knows.
func (t *tieredTopic) producers(ctx context.Context, e *env) (map[int64]int32, error) {
	sequences := map[int64]int32{}
	return sequences, e.withAdmin(func(admin *kadm.Client) error {
		topics, err := admin.DescribeProducers(ctx, kadm.TopicsSet{t.name: {0: {}}})
		p := topics[t.name].Partitions[0]
		p.ActiveProducers.Each(func(d kadm.DescribedProducer) {
			sequences[d.ProducerID] = d.LastSequence
		})
		if err == nil && p.Err == nil && len(sequences) == 0 {
			return errors.New("the leader knows no producer")
		}
		return errors.Join(err, p.Err)
	})
}
