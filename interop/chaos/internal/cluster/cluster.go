// Package cluster runs the nodes, each in its own network namespace, and queries their state.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/netns"
)

const (
	// Size is the number of nodes.
	Size     = 5
	replicas = 3
	// patience limits each wait. It allows for an overloaded machine.
	patience = 3 * time.Minute
)

// Zone returns a node's rack. Zones 1 and 2 have two nodes, and zone 3 has one. Without any one
// zone, a majority of the voters and two replicas of each partition remain.
func Zone(node int32) int32 { return (node + 1) / 2 }

// ErrStalled means that a wait took too long, although no fault was active.
var ErrStalled = errors.New("timed out")

// Cluster is the nodes of a run.
type Cluster struct {
	Nodes   []*Node // in the order of their ids, from 1
	Brokers []string
	Admin   *kadm.Client

	members *harness.Cluster
	client  *kgo.Client
}

// New creates the network of the run in dir. It starts no node.
func New(ctx context.Context, dir string, release Release) (*Cluster, error) {
	if err := os.MkdirAll(history.StoreDir(dir), 0o755); err != nil {
		return nil, err
	}
	if err := netns.CreateBridge(ctx); err != nil {
		return nil, err
	}
	members, err := harness.NewCluster(ctx, dir, nil, Size, Size)
	if err != nil {
		return nil, err
	}
	members.Settings = []string{settings, "rsm.config.dir=" + history.StoreDir(dir)}
	c := &Cluster{members: members}
	for _, member := range members.Nodes {
		n, err := isolate(ctx, member, dir, release)
		if err != nil {
			return nil, err
		}
		c.Nodes = append(c.Nodes, n)
	}
	c.Brokers = members.Addrs()
	c.client, err = kgo.NewClient(kgo.SeedBrokers(c.Brokers...), kgo.MetadataMinAge(time.Second/4))
	c.Admin = kadm.NewClient(c.client)
	return c, err
}

// Close kills the nodes that still run.
func (c *Cluster) Close() {
	c.client.Close()
	c.members.Close()
}

// Each calls do for all nodes at once.
func (c *Cluster) Each(do func(*Node) error) error { return harness.Each(c.Nodes, do) }

// Await repeats try until it succeeds. It fails with ErrCrashed or ErrStalled, or when ctx ends.
func (c *Cluster) Await(ctx context.Context, what string, try func(context.Context) error) error {
	for began := time.Now(); ctx.Err() == nil; time.Sleep(time.Second / 2) {
		if err := c.Each((*Node).Crashed); err != nil {
			return err
		}
		attempt, cancel := context.WithTimeout(ctx, 20*time.Second)
		err := try(attempt)
		cancel()
		if err == nil {
			return nil
		}
		if time.Since(began) > patience {
			return fmt.Errorf("%w after %v waiting for %s: %w", ErrStalled, patience, what, err)
		}
	}
	return ctx.Err()
}
