package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// zones is the number of zones, over which the nodes are spread in the order of their ids.
const zones = 3

func (n *node) zone() int32 { return (n.ID - 1) % zones }

// cluster is the nodes of one server. Each is a process and a broker. The first one of each zone is
// also a controller.
type cluster struct {
	server
	members  *harness.Cluster
	dir      string
	nodes    []*node       // the members, with the methods of the benchmarks
	startup  time.Duration // from the start of the processes until all were ready
	remote   store         // nil without tiered storage
	links    *links        // nil unless the nodes are distant
	hasTopic bool
	bareRow  *row // whose topic the bare brokers have
}

// startCluster formats and starts so many nodes in a new directory below dir. The settings are
// further lines of server.properties.
func (s server) startCluster(
	ctx context.Context, dir string, nodes int, settings ...string,
) (*cluster, error) {
	dir, err := os.MkdirTemp(dir, s.program+"-")
	if err != nil {
		return nil, err
	}
	c := &cluster{server: s, dir: dir}
	if s.store != "" {
		c.remote, err = s.store.start(ctx, dir)
	}
	if err == nil {
		err = c.configure(nodes, settings)
	}
	if err == nil {
		err = c.start(ctx)
	}
	if err != nil {
		err = c.withLogs(err)
		c.stop()
		return nil, err
	}
	return c, nil
}

func (c *cluster) configure(nodes int, settings []string) (err error) {
	// The nodes run until stop is called.
	c.members, err = harness.NewCluster(
		context.Background(), c.dir, c.broker(), nodes, min(nodes, zones))
	if err != nil {
		return err
	}
	for _, member := range c.members.Nodes {
		c.nodes = append(c.nodes, &node{c.server, member})
	}
	for _, n := range c.nodes {
		n.SecondListener, n.Settings = c.secondListener(), append(c.properties(n), settings...)
	}
	if c.isDistant {
		return c.addLinks()
	}
	return writeCertificate(c.certificateFile())
}

// addLinks has the nodes reach each other through proxies. Clients and the quorum stay near.
func (c *cluster) addLinks() error {
	c.links = &links{}
	for _, n := range c.nodes {
		proxy, err := c.links.to(n.SecondAddr)
		if err != nil {
			return err
		}
		n.Settings = append(n.Settings, "inter.broker.listener.name=LINK",
			"advertised.listeners=PLAINTEXT://"+n.Addr+",LINK://"+proxy,
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LINK:PLAINTEXT")
	}
	return nil
}

func (c *cluster) certificateFile() string { return filepath.Join(c.dir, "node.pem") }

// properties is what a node gets in addition to its addresses and roles. All that decides about
// speed or fail-over has its default, in lockstepd and in Kafka.
func (c *cluster) properties(n *node) []string {
	replicas := min(len(c.nodes), zones)
	lines := []string{
		fmt.Sprint("offsets.topic.replication.factor=", replicas),
		fmt.Sprint("share.coordinator.state.topic.replication.factor=", replicas),
		"share.coordinator.state.topic.min.isr=1",
		fmt.Sprint("transaction.state.log.replication.factor=", replicas),
		fmt.Sprint("transaction.state.log.min.isr=", min(len(c.nodes), 2)),
		"log.retention.ms=-1", // the prepared batches have a fixed, old timestamp
		// Groups form sooner, which no row measures.
		"group.initial.rebalance.delay.ms=500",
		"group.share.min.heartbeat.interval.ms=200", "group.share.heartbeat.interval.ms=200",
	}
	if len(c.nodes) > zones {
		lines = append(lines, fmt.Sprint("broker.rack=zone-", n.zone()))
	}
	if c.program == kafka { // which keeps the files of a deleted topic for a minute
		lines = append(lines, "log.segment.delete.delay.ms=50", "log.initial.task.delay.ms=50")
	} else if !c.noMetrics {
		lines = append(lines, "http.listeners="+n.HTTPAddr)
	}
	if c.remote != nil {
		lines = append(lines, tieredProperties(c.remote, len(c.nodes))...)
	}
	const protocols = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,"
	if c.tls {
		lines = append(lines, protocols+"SSL:SSL",
			"ssl.keystore.type=PEM", "ssl.keystore.location="+c.certificateFile())
	}
	if c.sasl {
		lines = append(lines, protocols+"SASL:SASL_PLAINTEXT")
	}
	return lines
}

func (c *cluster) start(ctx context.Context) error {
	if c.program == bareProgram {
		return nil // its nodes start with their topic
	}
	if !c.isBroker() {
		return c.nodes[0].start()
	}
	if err := c.members.Format(); err != nil {
		return err
	}
	began := time.Now()
	err := c.onEach((*node).start)
	if err == nil {
		err = c.onEach(func(n *node) error { return n.AwaitBrokers(ctx) })
	}
	c.startup = time.Since(began)
	return err
}

// onEach calls f for all nodes at the same time.
func (c *cluster) onEach(f func(*node) error) error { return harness.Each(c.nodes, f) }

// onZone is onEach for the nodes of one zone.
func (c *cluster) onZone(zone int32, f func(*node) error) error {
	return c.onEach(func(n *node) error {
		if n.zone() != zone {
			return nil
		}
		return f(n)
	})
}

// stop kills the nodes and deletes their data.
func (c *cluster) stop() {
	if c.members != nil {
		c.members.Close()
	}
	if c.links != nil {
		c.links.close()
	}
	if c.remote != nil {
		c.remote.stop()
	}
	c.onEach(func(n *node) error { return os.RemoveAll(n.Dir) })
	os.RemoveAll(c.dir)
}

// withLogs adds the end of each node's log to an error that does not have it yet.
func (c *cluster) withLogs(err error) error {
	for _, n := range c.nodes {
		log, _ := os.ReadFile(n.LogFile())
		if end := harness.Tail(string(log)); !strings.Contains(err.Error(), end) {
			err = fmt.Errorf("%w\nthe log of node %d ends:\n%s", err, n.ID, end)
		}
	}
	return err
}

// pids are those of the nodes that run.
func (c *cluster) pids() (pids []int) {
	for _, n := range c.nodes {
		if n.Running() {
			pids = append(pids, n.PID())
		}
	}
	return pids
}

// cpuFor is the CPU time that all nodes use while f runs.
func (c *cluster) cpuFor(f func() error) (time.Duration, error) {
	pids := c.pids()
	before, err := cpuOf(pids...)
	if err == nil {
		err = f()
	}
	if err != nil {
		return 0, err
	}
	after, err := cpuOf(pids...)
	return after - before, err
}

// addrs are the plaintext listeners of the nodes that run.
func (c *cluster) addrs() (addrs []string) {
	for _, n := range c.nodes {
		if n.Running() {
			addrs = append(addrs, n.Addr)
		}
	}
	return addrs
}

// loopBusy is the number of seconds for which the loops of all nodes have run; 0 but for lockstepd.
func (c *cluster) loopBusy(ctx context.Context) (sum float64, err error) {
	if c.program != lockstepd {
		return 0, nil
	}
	for _, n := range c.nodes {
		seconds, err := n.loopBusy(ctx)
		if err != nil {
			return 0, err
		}
		sum += seconds
	}
	return sum, nil
}

// admin calls f with a new client of the nodes that run.
func (c *cluster) admin(f func(*kgo.Client, *kadm.Client) error) error {
	client, err := pollingClient(c.addrs()...)
	if err != nil {
		return err
	}
	defer client.Close()
	return f(client, kadm.NewClient(client))
}

// pollingClient notices a change in the cluster at once.
func pollingClient(addrs ...string) (*kgo.Client, error) {
	return kgo.NewClient(append(retryEvery(10*time.Millisecond), kgo.SeedBrokers(addrs...))...)
}

// retryEvery has a client retry, and refresh its metadata, at this interval. It produces to the
// partition that a record names.
func retryEvery(interval time.Duration) []kgo.Opt {
	return []kgo.Opt{
		kgo.MetadataMinAge(interval),
		kgo.RetryBackoffFn(func(int) time.Duration { return interval }),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.UnknownTopicRetries(-1),
	}
}
