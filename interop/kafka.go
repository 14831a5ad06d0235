package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// kafkaProperties are those of one node, for Kafka and for lockstepd.
const kafkaProperties = `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:%[1]d,CONTROLLER://127.0.0.1:%[2]d
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:%[2]d
log.dirs=%[3]s
broker.rack=rack-1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
default.replication.factor=1
min.insync.replicas=1
group.initial.rebalance.delay.ms=0
group.streams.initial.rebalance.delay.ms=0
`

// nodePorts is how many ports in a row a node has: for clients, for controllers, and one that settings may use.
const nodePorts = 3

// kafkaRelease is the metadata.version that a new cluster of lockstepd has, too.
const kafkaRelease = "4.3-IV0"

// startKafka formats and runs an Apache Kafka with some settings more; stop ends it.
func startKafka(ctx context.Context, e *env, settings ...string) (addr string, stop func(), err error) {
	config, port, err := formatKafka(ctx, e, "-r", kafkaRelease)
	if err == nil {
		err = addLines(config, atPorts(port, settings))
	}
	if err != nil {
		return "", nil, err
	}
	return runKafka(ctx, e, config, port)
}

// atPorts fills in the addresses of a node's ports, as in "listeners=PLAINTEXT://{0},CONTROLLER://{1},INNER://{2}".
func atPorts(first int, settings []string) (filled []string) {
	for _, s := range settings {
		for i := range nodePorts {
			s = strings.ReplaceAll(s, fmt.Sprintf("{%d}", i), harness.Addr(first+i))
		}
		filled = append(filled, s)
	}
	return filled
}

func addLines(file string, lines []string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, strings.Join(lines, "\n")+"\n"...), 0o644)
}

// formatKafka has kafka-storage format the folder data beside the configuration.
func formatKafka(ctx context.Context, e *env, options ...string) (config string, port int, err error) {
	if port, err = harness.Ports(nodePorts); err != nil {
		return "", 0, err
	}
	dir := filepath.Join(e.dir, e.name("kafka"))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", 0, err
	}
	config = filepath.Join(dir, "server.properties")
	if err := os.WriteFile(config, fmt.Appendf(nil, kafkaProperties, port, port+1, filepath.Join(dir, "data")), 0o644); err != nil {
		return "", 0, err
	}
	var id [16]byte
	rand.Read(id[:])
	id[0] = 0 // tools take an id that begins with a dash for a flag
	clusterID := base64.RawURLEncoding.EncodeToString(id[:])
	options = append([]string{"--standalone"}, options...)
	return config, port, e.apacheKafka().Format(ctx, config, clusterID, options...)
}

func (e *env) apacheKafka() harness.Kafka {
	return harness.Kafka{Lib: filepath.Join(e.cache, e.jars(), "lib"), LogLevel: "warn"}
}

func runKafka(ctx context.Context, e *env, config string, port int) (addr string, stop func(), err error) {
	return runKafkaAt(ctx, e, config, harness.Addr(port))
}

// runKafkaAt returns when somebody listens at the address that the configuration names.
func runKafkaAt(ctx context.Context, e *env, config, addr string) (_ string, stop func(), err error) {
	node, err := e.apacheKafka().Start(ctx, config, config+".out")
	if err != nil {
		return "", nil, err
	}
	stop = func() { node.Stop(ctx) }
	starting, cancel := context.WithTimeout(ctx, withServers/2)
	defer cancel()
	if err := node.AwaitListener(starting, addr); err != nil {
		stop()
		return "", nil, err
	}
	return addr, stop, nil
}

// scratch is an env of nothing but a folder.
func scratch(work, cache string) (*env, error) {
	e := &env{cluster: &cluster{}, dir: filepath.Join(work, "kafka"), cache: cache, names: new(int)}
	return e, os.MkdirAll(e.dir, 0o755)
}
