package main

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// javaMixedUnderKafka has a lockstepd join a Kafka of one node, which is the controller.
func javaMixedUnderKafka(ctx context.Context, e *env) error {
	return mixed(ctx, e, e.apacheKafka(), e.lockstepd())
}

// javaMixedUnderLockstepd has a Kafka join a lockstepd of one node, which is the controller.
func javaMixedUnderLockstepd(ctx context.Context, e *env) error {
	return mixed(ctx, e, e.lockstepd(), e.apacheKafka())
}

func mixed(ctx context.Context, e *env, controller, joining harness.Broker) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: it takes two nodes of its own", errSkip)
	}
	c, err := formatOne(ctx, e.newDir(), controller)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Start(ctx); err != nil {
		return err
	}
	if _, err := join(ctx, c, joining); err != nil {
		return err
	}
	return shareTopic(ctx, e.on(c.Nodes...))
}

// shareTopic makes a topic by way of the second broker, which forwards that to the controller. Both brokers lead a partition of it and
// follow the other's.
func shareTopic(ctx context.Context, e *env) error {
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	topic := e.name("mixed")
	err = await(ctx, func() (bool, error) {
		t := kmsg.NewCreateTopicsRequestTopic()
		t.Topic, t.NumPartitions, t.ReplicationFactor = topic, 2, 2
		req := kmsg.NewPtrCreateTopicsRequest()
		req.TimeoutMillis, req.Topics = 10_000, append(req.Topics, t)
		resp, err := client.Broker(2).RetriableRequest(ctx, req)
		if err != nil {
			return false, nil // it is about to start
		}
		err = kerr.ErrorForCode(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		if err == kerr.InvalidReplicationFactor {
			return false, nil // it is not unfenced yet
		}
		return err == nil, err
	})
	if err != nil {
		return fmt.Errorf("creating a topic through the second broker: %w", err)
	}
	if err := e.send(ctx, topic, 2, 100); err != nil {
		return err
	}
	got, err := e.read(ctx, topic, 100)
	if err == nil {
		err = inOrder(got, 2)
	}
	if err != nil {
		return err
	}
	return await(ctx, func() (bool, error) {
		topics, err := kadm.NewClient(client).ListTopics(ctx, topic)
		if err != nil {
			return false, err
		}
		a, b := topics[topic].Partitions[0], topics[topic].Partitions[1]
		return len(a.ISR) == 2 && len(b.ISR) == 2 && a.Leader != b.Leader, nil
	})
}

// turnOff finalizes level 0 of a feature.
func (e *env) turnOff(ctx context.Context, feature string) error {
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	u.Feature, u.UpgradeType = feature, 2 // a safe downgrade
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.TimeoutMillis, req.FeatureUpdates = 10_000, append(req.FeatureUpdates, u)
	resp, err := req.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("turning off %s: %w", feature, err)
	}
	return nil
}
