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
	both := e.at(&cluster{nodes: 2, bootstrap: first})
	if err = t.moveToLockstepd(ctx, both, 2, dataOf(joining)); err == nil {
		err = t.moveToKafka(ctx, both, 1, data)
	}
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
		err := e.apacheKafka().Format(ctx, config, cluster, "--no-initial-controllers")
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
	if err := t.moveToKafka(ctx, e.at(c), 2, dataOf(joining)); err != nil {
		return err
	}
	return t.moveToLockstepd(ctx, e.at(c), 1, data)
}

// dataOf returns the log directory of a file that joiningBroker has written.
func dataOf(config string) string { return strings.TrimSuffix(config, ".properties") }

func filledTopic(ctx context.Context, e *env, store, data string) (*tieredTopic, error) {
	t := newTieredTopic(e, store, data)
	if err := t.create(ctx, e); err != nil {
		return nil, err
	}
	return t, t.fill(ctx, e)
}

// moveToLockstepd checks that the new replica also knows the producers of the remote records. An
// aborted transaction begins in the store and ends on disk.
func (t *tieredTopic) moveToLockstepd(ctx context.Context, e *env, broker int32, data string) error {
	before, err := t.producers(ctx, e)
	if err != nil {
		return err
	}
	if err := t.move(ctx, e, broker); err != nil {
		return fmt.Errorf("moving to lockstepd: %w", err)
	}
	if after, err := t.producers(ctx, e); err != nil || !maps.Equal(after, before) {
		return errors.Join(fmt.Errorf("lockstepd has the sequences %v, want %v", after, before), err)
	}
	return t.continueOn(ctx, e, data)
}

// moveToKafka first pushes all transactions into the store. A new replica on Kafka 4.4.0 deletes
// the producer snapshot that it has just restored, also if Kafka has copied the segment. It then
// serves the remote part of an aborted transaction that ends on disk as committed.
func (t *tieredTopic) moveToKafka(ctx context.Context, e *env, broker int32, data string) error {
	if err := t.writePlain(ctx, e); err != nil {
		return err
	}
	if err := t.awaitTiered(ctx, e); err != nil {
		return err
	}
	if err := t.move(ctx, e, broker); err != nil {
		return fmt.Errorf("moving to Kafka: %w", err)
	}
	return t.continueOn(ctx, e, data)
}

// move makes another broker the only replica. Equal local start offsets prove that the new replica
// has started from a remote segment, because it has no local retention that could delete records.
func (t *tieredTopic) move(ctx context.Context, e *env, broker int32) error {
	listed, err := t.listOffsets(ctx, e)
	if err != nil {
		return err
	}
	if err := t.alter(ctx, e, "local.retention.bytes=-2"); err != nil {
		return err
	}
	if err := t.reassign(ctx, e, broker); err != nil {
		return fmt.Errorf("reassigning: %w", err)
	}
	return t.agree(ctx, e, listed)
}

// continueOn has the new leader, whose log directory is data, tier more records.
func (t *tieredTopic) continueOn(ctx context.Context, e *env, data string) error {
	t.data = data
	if err := t.alter(ctx, e, "local.retention.bytes=1"); err != nil {
		return err
	}
	if err := t.fill(ctx, e); err != nil {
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
