package scoreboard

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// kafkaNode is the configuration of an Apache Kafka as lockstep serve has it, where that matters.
const kafkaNode = `process.roles=broker,controller
node.id=%d
listeners=PLAINTEXT://%s,CONTROLLER://%s
controller.listener.names=CONTROLLER
controller.quorum.voters=%s
log.dirs=%s
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
initial.broker.registration.timeout.ms=900000
replica.lag.time.max.ms=10000
default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=3
transaction.state.log.num.partitions=3
group.initial.rebalance.delay.ms=0
`

// Kafka is a cluster of Apache Kafka, which runs can follow each other on. Each has a topic of its own.
type Kafka struct {
	installed harness.Kafka
	dir       string
	nodes     []string // addresses, by id - 1
	client    *kadm.Client
	topic     string // of the run

	processes [3]atomic.Pointer[harness.Process] // by id - 1: the latest of each node
	starting  sync.Mutex
	healing   sync.WaitGroup
}

// StartKafka formats and starts three nodes with the jars of a folder, and returns when all are well.
func StartKafka(jars, dir string) (*Kafka, error) {
	port, err := harness.Ports(6)
	if err != nil {
		return nil, err
	}
	k := &Kafka{installed: harness.Kafka{Lib: jars, LogLevel: "warn"}, dir: dir}
	var voters []string
	for i := range 3 {
		k.nodes = append(k.nodes, harness.Addr(port+i))
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, harness.Addr(port+3+i)))
	}
	errs := make([]error, len(k.nodes))
	var all sync.WaitGroup
	for i := range k.nodes {
		config := fmt.Appendf(nil, kafkaNode, i+1, k.nodes[i], harness.Addr(port+3+i),
			strings.Join(voters, ","), k.path(i, "data"))
		all.Go(func() { errs[i] = k.formatAndStart(i, config) })
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		k.Stop()
		return nil, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(k.nodes...))
	if err != nil {
		k.Stop()
		return nil, err
	}
	k.client = kadm.NewClient(client)
	return k, nil
}

func (k *Kafka) formatAndStart(node int, config []byte) error {
	if err := os.WriteFile(k.path(node, "properties"), config, 0o644); err != nil {
		return err
	}
	const id = "c2NvcmVib2FyZC1rYWZrYQ"
	if err := k.installed.Format(context.Background(), k.path(node, "properties"), id); err != nil {
		return err
	}
	return k.start(node)
}

func (k *Kafka) path(node int, what string) string {
	return filepath.Join(k.dir, fmt.Sprintf("%d.%s", node+1, what))
}

func (k *Kafka) start(node int) error {
	properties, log := k.path(node, "properties"), k.path(node, "log")
	p, err := k.installed.Start(context.Background(), properties, log)
	if err == nil {
		k.processes[node].Store(p)
	}
	return err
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
func (k *Kafka) Brokers() string { return strings.Join(k.nodes, ",") }

// Strike implements Cluster.
func (k *Kafka) Strike(ctx context.Context, f Fault) error {
	node, err := k.find(ctx, f.Target)
	if err != nil || node < 0 {
		return err
	}
	k.healing.Go(func() {
		p := k.processes[node].Load()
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
		k.starting.Lock()
		defer k.starting.Unlock()
		if k.processes[node].Load() == p { // else another fault has already restarted the node
			_ = k.start(node) // one that does not start keeps the cluster from being healthy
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
	if len(m.Brokers) != len(k.nodes) || len(m.Topics[k.topic].Partitions) != partitions {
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
	for i := range k.nodes {
		k.processes[i].Load().Kill()
	}
}
