package main

import (
	"context"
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
	c := &cluster{
		nodes: nodes, dir: dir, log: filepath.Join(dir, "log"), bootstrap: addresses(port, nodes),
		controllers: addresses(port+nodes, nodes), metrics: addresses(port+2*nodes, nodes),
	}
	args := append([]string{"--dev", strconv.Itoa(nodes), "--port", strconv.Itoa(port)},
		setFlags(settings)...)
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir, cmd.WaitDelay = c.dir, 20*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if c.daemon, err = harness.Start(cmd, c.log); err != nil {
		return nil, err
	}
	if err = c.daemon.AwaitReady(ctx, nodes); err != nil {
		c.stop()
	}
	return c, err
}

func setFlags(settings []string) (flags []string) {
	for _, s := range settings {
		flags = append(flags, "--set", s)
	}
	return flags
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
