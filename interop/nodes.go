package main

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// oneNodeSettings are those of a node that begins as the only one, for Kafka and for lockstepd.
var oneNodeSettings = []string{
	"broker.rack=rack-1",
	"offsets.topic.replication.factor=1",
	"transaction.state.log.replication.factor=1",
	"transaction.state.log.min.isr=1",
	"share.coordinator.state.topic.replication.factor=1",
	"share.coordinator.state.topic.min.isr=1",
	"default.replication.factor=1",
	"min.insync.replicas=1",
	"group.initial.rebalance.delay.ms=0",
	"group.streams.initial.rebalance.delay.ms=0",
}

func (e *env) lockstepd() harness.Broker { return harness.Lockstepd{Binary: e.binary} }

func (e *env) apacheKafka() harness.Broker {
	return harness.Kafka{Lib: filepath.Join(e.cache, e.jars(), "lib"), LogLevel: "warn"}
}

// newDir returns the path for a cluster that a case starts for itself.
func (e *env) newDir() string { return filepath.Join(e.dir, e.name("cluster")) }

// on is e with these nodes as its cluster.
func (e *env) on(nodes ...*harness.Node) *env {
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Addr)
	}
	return e.at(&cluster{nodes: len(nodes), bootstrap: strings.Join(addrs, ",")})
}

// formatOne formats a cluster of one node with a dynamic quorum. The caller must close it.
func formatOne(
	ctx context.Context, dir string, b harness.Broker, options ...string,
) (*harness.Cluster, error) {
	c, err := harness.NewCluster(ctx, dir, b, 1, 1)
	if err != nil {
		return nil, err
	}
	c.Dynamic, c.Nodes[0].Settings = true, oneNodeSettings
	if err := c.Format(append([]string{"--standalone"}, options...)...); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// join adds a node that is only a broker to a cluster of formatOne, and starts it.
func join(ctx context.Context, c *harness.Cluster, b harness.Broker) (*harness.Node, error) {
	n, err := c.Add(b)
	if err == nil {
		err = n.Format("--no-initial-controllers")
	}
	if err != nil {
		return nil, err
	}
	return n, n.Start(ctx)
}

// runWith starts a node with a broker, calls use, and shuts the node down cleanly.
func (e *env) runWith(
	ctx context.Context, n *harness.Node, b harness.Broker, use func(*env) error,
) error {
	n.Broker = b
	if err := n.Start(ctx); err != nil {
		return err
	}
	return errors.Join(use(e.on(n)), n.Stop(ctx))
}

// startThree starts three nodes with static voters and the defaults. The caller must close them.
func (e *env) startThree(ctx context.Context, b harness.Broker) (*harness.Cluster, error) {
	c, err := harness.NewCluster(ctx, e.newDir(), b, 3, 3)
	if err != nil {
		return nil, err
	}
	if err := c.Start(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}
