//go:build memory && linux

package flood

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/access"
	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The floods' topics are t, with one partition as package access expects, and wide.
const (
	wide           = "wide"
	widePartitions = 50
)

// The partitions of each internal topic. A node with few starts sooner.
const (
	fewCoordinators     = 4
	defaultCoordinators = 50
)

// cluster is nodes with the floods' topics, all coordinators and a running neighbour.
type cluster struct {
	t         *testing.T // the present test
	members   *harness.Cluster
	dir       string
	nodes     []*node
	neighbour *neighbour
	topicIDs  map[string][16]byte
	cases     []access.Case

	lastHeap, lastCounted int64 // see heapGrowth
}

// newCluster starts a cluster. The caller must close it, also after an error.
func newCluster(t *testing.T, size, coordinators int) (*cluster, error) {
	c := &cluster{t: t, topicIDs: map[string][16]byte{}}
	var err error
	c.dir, err = os.MkdirTemp("", "lockstep-flood-")
	c.must(err)
	broker := harness.Lockstepd{Binary: *program}
	c.members, err = harness.NewCluster(context.Background(), c.dir, broker, size, size)
	c.must(err)
	c.members.Settings = append(sizedSettings(size, coordinators), settings)
	for _, member := range c.members.Nodes {
		c.nodes = append(c.nodes, newNode(member))
	}
	if err := c.start(c.nodes...); err != nil {
		return c, err
	}
	return c, c.prepare()
}

func (c *cluster) start(nodes ...*node) error {
	for _, n := range nodes {
		c.must(n.member.Launch())
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for _, n := range nodes {
		if err := n.AwaitReady(ctx, 1); err != nil {
			return errors.Join(n.Exceeded(), err)
		}
	}
	return nil
}

func (c *cluster) prepare() error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	addrs := c.members.Addrs()
	client, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.MetadataMinAge(pause),
		kgo.RetryBackoffFn(func(int) time.Duration { return pause }),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	c.must(err)
	defer client.Close()
	admin := kadm.NewClient(client)
	for topic, partitions := range map[string]int32{"t": 1, wide: widePartitions, "neighbour": 1} {
		created, err := admin.CreateTopic(ctx, partitions, -1, nil, topic)
		if err != nil {
			return err
		}
		c.topicIDs[topic] = created.ID
	}
	c.cases = access.Cases(c.topicIDs["t"])
	for _, a := range c.cases {
		withVersion(a.Request)
	}
	for _, p := range access.Preparations(c.topicIDs["t"]) {
		err := harness.Poll(ctx, p.What, func() error { return c.tryPreparation(p) })
		if err != nil {
			return err
		}
	}
	// A full cache of recent batches cannot be mistaken for state that grows.
	for range 10 {
		r := &kgo.Record{Topic: wide, Value: make([]byte, memoryCap/128)}
		if err := client.ProduceSync(ctx, r).FirstErr(); err != nil {
			return err
		}
	}
	c.neighbour, err = startNeighbour(addrs)
	c.must(err)
	err = c.awaitNeighbour()
	c.heapGrowth()
	return err
}

func (c *cluster) tryPreparation(p access.Preparation) error {
	var errs []error
	for _, n := range c.nodes {
		client := newClient(n)
		resp, err := client.request(n.member.Addr, "admin", p.Request)
		client.close()
		if err == nil && p.Done(resp) {
			return nil
		}
		errs = append(errs, fmt.Errorf("not yet: %v", err))
	}
	return errors.Join(errs...)
}

func (c *cluster) close() {
	if c.neighbour != nil {
		c.neighbour.stop(nil)
	}
	for _, n := range c.nodes {
		n.Kill()
	}
	c.members.Close()
	os.RemoveAll(c.dir)
}

// running returns the nodes that the test has not killed.
func (c *cluster) running() (nodes []*node) {
	for _, n := range c.nodes {
		if !n.isKilled {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// failure returns why a node or the neighbour has stopped, or nil.
func (c *cluster) failure() error {
	for _, n := range c.running() {
		if err := n.failure(); err != nil {
			return err
		}
	}
	if c.neighbour == nil {
		return nil
	}
	return context.Cause(c.neighbour.ctx)
}

// must ends the test on an error. A failure of the cluster is the likely cause, and replaces it.
func (c *cluster) must(err error) {
	if c.t.Helper(); err != nil {
		time.Sleep(10 * pause) // a killed process closes its sockets before it exits
		c.saveProfiles("failure")
		c.t.Fatal(cmp.Or(c.failure(), err))
	}
}

// awaitNeighbour waits for a cycle of the neighbour that begins after the call.
func (c *cluster) awaitNeighbour() error {
	goal, began := c.neighbour.cycles.Load()+2, time.Now()
	for ; c.neighbour.cycles.Load() < goal; time.Sleep(pause / 4) {
		if c.failure() != nil || time.Since(began) > patience {
			return errors.New("the neighbour makes no progress")
		}
	}
	return nil
}

// sum adds up a figure of the running nodes.
func (c *cluster) sum(figure func(*node) (int64, error)) (sum int64) {
	for _, n := range c.running() {
		bytes, err := figure(n)
		c.must(err)
		sum += bytes
	}
	return sum
}

// restart kills the nodes with kill -9, starts them again, and waits until they have loaded all.
func (c *cluster) restart(nodes ...*node) {
	c.report("before the restart")
	for _, n := range nodes {
		n.kill()
	}
	c.must(c.start(nodes...))
	c.awaitRecovery()
	c.report("after the restart")
}

// awaitRecovery waits for the neighbour, and until no coordinator is loading.
func (c *cluster) awaitRecovery() {
	c.must(c.awaitNeighbour())
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for _, n := range c.running() {
		c.must(n.Await(ctx, "the coordinators to load", n.askCoordinators))
	}
}

func (c *cluster) report(when string) {
	for _, n := range c.running() {
		counted, countErr := n.counted()
		heap, err := n.heap()
		c.must(errors.Join(countErr, err))
		c.t.Logf("%s: peak %d MiB, heap %d KiB, counted %d KiB",
			when, n.Peak()>>20, heap>>10, counted>>10)
	}
	c.saveProfiles(when)
}

func (c *cluster) saveProfiles(when string) {
	if *profiles == "" {
		return
	}
	name := strings.NewReplacer("/", "-", " ", "_").Replace(c.t.Name() + "-" + when)
	for i, n := range c.nodes {
		if profile, err := n.get("/debug/pprof/heap?gc=1"); err == nil { // else the node is down
			file := filepath.Join(*profiles, fmt.Sprint(name, i))
			if err := os.WriteFile(file, profile, 0o644); err != nil {
				c.t.Error(err)
			}
		}
	}
}
