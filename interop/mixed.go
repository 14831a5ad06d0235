package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// brokerProperties are those of a broker that joins the cluster of another node.
const brokerProperties = `process.roles=broker
node.id=2
listeners=PLAINTEXT://127.0.0.1:%d
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:%d
log.dirs=%s
`

// javaMixedUnderKafka has a lockstepd join a Kafka of one node, which is the controller.
func javaMixedUnderKafka(ctx context.Context, e *env) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: it takes two nodes of its own", errSkip)
	}
	config, port, err := formatKafka(ctx, e)
	if err != nil {
		return err
	}
	first, stop, err := runKafka(ctx, e, config, port)
	if err != nil {
		return err
	}
	defer stop()
	joining, addr, err := joiningBroker(e, filepath.Join(filepath.Dir(config), "data"), port+1, func(config, cluster string) error {
		return quiet(ctx, e.dir, e.binary, "format", "--no-initial-controllers", "-c", config, "-t", cluster)
	})
	if err != nil {
		return err
	}
	c := &cluster{nodes: 1, log: filepath.Join(e.dir, "joined.log")}
	if err := c.start(ctx, e.binary, nil, "--config", joining); err != nil {
		return err
	}
	defer c.stop()
	return shareTopic(ctx, e.at(&cluster{nodes: 2, bootstrap: first + "," + addr}))
}

// javaMixedUnderLockstepd has a Kafka join a lockstepd of one node, which is the controller.
func javaMixedUnderLockstepd(ctx context.Context, e *env) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: it takes two nodes of its own", errSkip)
	}
	c, err := startLikeKafka(ctx, e.binary, e.dir, nil)
	if err != nil {
		return err
	}
	defer c.stop()
	var port, controller int
	if _, err := fmt.Sscanf(c.bootstrap+" "+c.controllers, "127.0.0.1:%d 127.0.0.1:%d", &port, &controller); err != nil {
		return err
	}
	joining, addr, err := joiningBroker(e, filepath.Join(c.dir, "data"), controller, func(config, cluster string) error {
		return e.apacheKafka().Format(ctx, config, cluster, "--no-initial-controllers")
	})
	if err != nil {
		return err
	}
	_, stop, err := runKafkaAt(ctx, e, joining, addr)
	if err != nil {
		return err
	}
	defer stop()
	return shareTopic(ctx, e.at(&cluster{nodes: 2, bootstrap: c.bootstrap + "," + addr}))
}

// joiningBroker writes the file of node 2, and has its directory formatted for the cluster that data is of.
func joiningBroker(e *env, data string, controller int, format func(config, cluster string) error) (config, addr string, err error) {
	text, err := os.ReadFile(filepath.Join(data, "meta.properties"))
	if err != nil {
		return "", "", err
	}
	id := regexp.MustCompile(`(?m)^cluster\.id=(\S+)$`).FindSubmatch(text)
	if id == nil {
		return "", "", fmt.Errorf("no cluster.id in %s", data)
	}
	port, err := harness.Ports(1)
	if err != nil {
		return "", "", err
	}
	name := e.name("joining")
	config, err = e.file(name+".properties", fmt.Sprintf(brokerProperties, port, controller, filepath.Join(e.dir, name)))
	if err != nil {
		return "", "", err
	}
	return config, addresses(port, 1), format(config, string(id[1]))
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
