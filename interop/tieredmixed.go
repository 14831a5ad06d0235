package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// tieredUnderKafka has Kafka as the controller and as the leader of __remote_log_metadata.
func tieredUnderKafka(ctx context.Context, e *env) error {
	return tieredMixed(ctx, e, e.apacheKafka(), e.lockstepd())
}

// tieredUnderLockstepd has lockstepd as the controller and as the leader of __remote_log_metadata.
func tieredUnderLockstepd(ctx context.Context, e *env) error {
	return tieredMixed(ctx, e, e.lockstepd(), e.apacheKafka())
}

// tieredMixed moves a tiered partition to a broker that joins the cluster, and back.
func tieredMixed(ctx context.Context, e *env, controller, joining harness.Broker) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: it takes two nodes of its own", errSkip)
	}
	c, err := formatOne(ctx, e.newDir(), controller)
	if err != nil {
		return err
	}
	defer c.Close()
	first, store := c.Nodes[0], filepath.Join(e.dir, e.name("store"))
	c.Settings, e = tieredSettings(store), e.on(first)
	if err := c.Start(ctx); err != nil {
		return err
	}
	t, err := filledTopic(ctx, e, store, first.DataDir)
	if err != nil {
		return err
	}
	second, err := join(ctx, c, joining)
	if err != nil {
		return err
	}
	for _, n := range []*harness.Node{second, first} {
		move := t.moveToLockstepd
		if _, isKafka := n.Broker.(harness.Kafka); isKafka {
			move = t.moveToKafka
		}
		if err := move(ctx, e, n.ID, n.DataDir); err != nil {
			return err
		}
	}
	return second.Stop(ctx)
}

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
