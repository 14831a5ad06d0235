package scoreboard

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// kafkaSettings make Apache Kafka behave as lockstep serve does, where that matters.
const kafkaSettings = `broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
initial.broker.registration.timeout.ms=900000
replica.lag.time.max.ms=10000
default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=3
transaction.state.log.num.partitions=3
group.initial.rebalance.delay.ms=0`

// Kafka is a cluster of Apache Kafka, which runs can follow each other on. Each has a topic of its own.
type Kafka struct {
	cluster *harness.Cluster
	client  *kadm.Client
	topic   string // of the run

	processes sync.Mutex // guards each node's Process, because faults overlap
	healing   sync.WaitGroup
}

// StartKafka formats and starts three nodes with the jars of a folder. Begin waits for them.
func StartKafka(jars, dir string) (*Kafka, error) {
	broker := harness.Kafka{Lib: jars, LogLevel: "warn"}
	c, err := harness.NewCluster(context.Background(), dir, broker, 3, 3)
	if err != nil {
		return nil, err
	}
	c.Settings = []string{kafkaSettings}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...))
	if err == nil {
		err = c.Format()
	}
	if err == nil {
		err = harness.Each(c.Nodes, (*harness.Node).Launch)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return &Kafka{cluster: c, client: kadm.NewClient(client)}, nil
}

// Begin creates a topic for a run.
func (k *Kafka) Begin(ctx context.Context, topic string) error {
	k.topic = topic
	for {
		_, err := k.client.CreateTopic(ctx, partitions, 3, nil, topic)
		if err == nil {
			return awaitHealthy(ctx, runOnKafka{k})
		}
		select { // nodes that start
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(time.Second):
		}
	}
}

// CanStrike says whether a real machine can be made to have all faults of an outage.
func (k *Kafka) CanStrike(o Outage) bool {
	for _, f := range o.Faults {
		if f.Kind != "kill" && f.Kind != "pause" && f.Kind != "clean-restart" {
			return false
		}
	}
	return true
}

// Brokers implements Cluster.
func (k *Kafka) Brokers() string { return strings.Join(k.cluster.Addrs(), ",") }

// Strike implements Cluster.
func (k *Kafka) Strike(ctx context.Context, f Fault) error {
	node, err := k.find(ctx, f.Target)
	if err != nil || node < 0 {
		return err
	}
	n := k.cluster.Nodes[node]
	k.healing.Go(func() {
		k.processes.Lock()
		p := n.Process
		k.processes.Unlock()
		switch f.Kind {
		case "pause":
			if p.Pause() == nil {
				time.Sleep(f.For)
				_ = p.Resume() // another fault may have killed it
			}
			return
		case "kill":
			p.Kill()
		case "clean-restart":
			_ = p.Stop(context.Background()) // the run checks the clients only
		}
		time.Sleep(f.For)
		k.processes.Lock()
		defer k.processes.Unlock()
		if n.Process == p { // else another fault has already restarted the node
			_ = n.Launch() // one that does not start keeps the cluster from being healthy
		}
	})
	return nil
}

// find is the index of the node that a target means; -1: none now.
func (k *Kafka) find(ctx context.Context, target string) (int, error) {
	if id, ok := strings.CutPrefix(target, "n"); ok {
		n, err := strconv.Atoi(id)
		return n - 1, err
	}
	m, err := k.client.Metadata(ctx, k.topic)
	if err != nil {
		return -1, err
	}
	_, partition, ok := strings.Cut(target, "/")
	if !ok {
		return int(m.Controller) - 1, nil
	}
	p, err := strconv.Atoi(partition)
	return int(m.Topics[k.topic].Partitions[int32(p)].Leader) - 1, err
}

// Ailment implements Cluster.
func (k *Kafka) Ailment(ctx context.Context) (string, error) {
	k.healing.Wait()
	m, err := k.client.Metadata(ctx, k.topic)
	if err != nil {
		return "no answer", err
	}
	if len(m.Brokers) != len(k.cluster.Nodes) || len(m.Topics[k.topic].Partitions) != partitions {
		return "a broker or a partition is missing", nil
	}
	for _, p := range m.Topics[k.topic].Partitions { // order: the first that is found is enough
		if p.Leader < 0 || len(p.ISR) != len(p.Replicas) {
			return fmt.Sprintf("partition %d has leader %d and ISR %v", p.Partition, p.Leader, p.ISR), nil
		}
	}
	return "", nil
}

// runOnKafka is a run's cluster, which outlives the run.
type runOnKafka struct{ *Kafka }

// Stop implements Cluster.
func (runOnKafka) Stop(context.Context) error { return nil }

// Stop ends all nodes.
func (k *Kafka) Stop() {
	k.healing.Wait()
	k.cluster.Close()
}
