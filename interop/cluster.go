package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// cluster is what the clients talk to.
type cluster struct {
	nodes       int
	bootstrap   string // of the brokers, comma-separated
	controllers string
	metrics     string // over HTTP; empty: unknown
	dir         string // data lies below it; empty where somebody else runs the cluster
	daemon      *harness.Process
	log         string
	login       *login // nil: none is asked for
}

// replicas is the replication factor that tests ask for.
func (c *cluster) replicas() int16 { return int16(min(c.nodes, 3)) }

// first is the address of one broker.
func (c *cluster) first() string { return c.brokers()[0] }

func (c *cluster) brokers() []string { return strings.Split(c.bootstrap, ",") }

// dataDirs are the nodes' log directories.
func (c *cluster) dataDirs() []string {
	dirs, _ := filepath.Glob(filepath.Join(c.dir, "lockstep-data", "node-*"))
	return dirs
}

func buildLockstepd(ctx context.Context, dir string) (string, error) {
	return harness.Build(ctx, "lockstepd", dir)
}

// startCluster runs lockstepd --dev on free ports in a row, and returns when all nodes are ready.
func startCluster(
	ctx context.Context, binary, parent string, nodes int, settings ...string,
) (*cluster, error) {
	port, err := harness.Ports(3 * nodes)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "cluster-")
	if err != nil {
		return nil, err
	}
	c := newCluster(dir, port, nodes)
	c.metrics = addresses(port+2*nodes, nodes)
	return c, c.start(ctx, binary, settings, "--dev", strconv.Itoa(nodes), "--port", strconv.Itoa(port))
}

func newCluster(dir string, port, nodes int) *cluster {
	return &cluster{nodes: nodes, dir: dir, log: filepath.Join(dir, "log"), bootstrap: addresses(port, nodes), controllers: addresses(port+nodes, nodes)}
}

// start returns when all nodes are ready.
func (c *cluster) start(ctx context.Context, binary string, settings []string, args ...string) error {
	for _, s := range settings {
		args = append(args, "--set", s)
	}
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir, cmd.WaitDelay = c.dir, 20*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	var err error
	if c.daemon, err = harness.Start(cmd, c.log); err != nil {
		return err
	}
	if err = c.daemon.AwaitReady(ctx, c.nodes); err != nil {
		c.stop()
	}
	return err
}

// startLikeKafka formats and runs one node with the file that startKafka gives to Kafka.
func startLikeKafka(ctx context.Context, binary, parent string, settings []string) (*cluster, error) {
	port, err := harness.Ports(nodePorts)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "like-kafka-")
	if err != nil {
		return nil, err
	}
	config := filepath.Join(dir, "server.properties")
	if err := os.WriteFile(config, fmt.Appendf(nil, kafkaProperties, port, port+1, filepath.Join(dir, "data")), 0o644); err != nil {
		return nil, err
	}
	id, err := exec.CommandContext(ctx, binary, "random-uuid").Output()
	if err != nil {
		return nil, err
	}
	if err := quiet(ctx, dir, binary, "format", "--standalone", "-c", config, "-t", strings.TrimSpace(string(id))); err != nil {
		return nil, err
	}
	c := newCluster(dir, port, 1)
	return c, c.start(ctx, binary, atPorts(port, settings), "--config", config)
}

func addresses(port, n int) string {
	var all []string
	for i := range n {
		all = append(all, harness.Addr(port+i))
	}
	return strings.Join(all, ",")
}

// stop is a controlled shutdown, which a healthy lockstepd ends with exit code 0.
func (c *cluster) stop() error { return c.daemon.Stop(context.Background()) }
