//go:build linux

package baddisk

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/interop/internal/baddevice"
)

var lockstepd = sync.OnceValues(func() (path string, err error) {
	if buildDir, err = os.MkdirTemp("", "baddisk"); err != nil {
		return "", err
	}
	return harness.Build(context.Background(), "lockstepd", buildDir)
})

const topic, recordSize = "orders", 16000

// cluster has one partition. Node 1 is its preferred leader, and keeps it on the failing device.
type cluster struct {
	*testing.T
	ctx    context.Context
	device *baddevice.Device
	nodes  []*harness.Node
	client *kgo.Client
	acked  map[int64][]byte // values by offset
}

const properties = `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
broker.session.timeout.ms=4000
broker.heartbeat.interval.ms=500`

func newCluster(t *testing.T, fileSystem string, nodes int, settings ...string) *cluster {
	c := &cluster{T: t, device: baddevice.New(t, fileSystem), acked: map[int64][]byte{}}
	members := c.prepare(nodes)
	members.Settings = append([]string{properties}, settings...)
	c.nodes[0].DataDir = c.device.Path + "/data"
	for _, n := range c.nodes {
		n.Settings, n.Spawn = []string{"metadata.log.dir=" + n.Dir + "/metadata"}, spawn
	}
	c.check(members.Start(c.ctx))
	c.client = c.newClient(kgo.DefaultProduceTopic(topic), kgo.DisableIdempotentWrite(),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
	c.createTopic()
	return c
}

// prepare makes the nodes, which end with the test, and starts none.
func (c *cluster) prepare(nodes int) *harness.Cluster {
	binary, err := lockstepd()
	c.check(err)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	c.Cleanup(cancel)
	broker := harness.Lockstepd{Binary: binary}
	members, err := harness.NewCluster(ctx, c.TempDir(), broker, nodes, nodes)
	c.check(err)
	c.ctx, c.nodes = ctx, members.Nodes
	c.Cleanup(func() {
		if members.Close(); c.Failed() && c.nodes[0].Process != nil {
			c.Logf("node 1:\n%s", c.nodes[0].Log())
		}
	})
	return members
}

func (c *cluster) check(err error) {
	if c.Helper(); err != nil {
		c.Fatal(err)
	}
}

func spawn(cmd *exec.Cmd, logFile string) (*harness.Process, error) {
	cmd.Env = []string{"CLUSTER_ID=3WJxn9OSRL-Qr8Zu7PFllQ", "LOG_FORMAT=text"}
	return harness.Start(cmd, logFile)
}

// start starts node 1 again.
func (c *cluster) start() { c.check(c.nodes[0].Start(c.ctx)) }

func (c *cluster) newClient(options ...kgo.Opt) *kgo.Client {
	for _, n := range c.nodes {
		options = append(options, kgo.SeedBrokers(n.Addr))
	}
	client, err := kgo.NewClient(append(options, kgo.MetadataMinAge(100*time.Millisecond))...)
	c.check(err)
	c.Cleanup(client.Close)
	return client
}

func (c *cluster) createTopic() {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, -1, -1
	t.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{
		{Replicas: []int32{1, 2, 3}[:len(c.nodes)]},
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, t)
	c.check(harness.Poll(c.ctx, "the topic", func() error {
		resp, err := req.RequestWith(c.ctx, c.client)
		if err == nil && resp.Topics[0].ErrorCode != 0 {
			err = fmt.Errorf("error code %d", resp.Topics[0].ErrorCode)
		}
		return err
	}))
}

// firstSegment is the path of node 1's first segment.
func (c *cluster) firstSegment() string {
	return fmt.Sprintf("%s/data/%s-0/%020d.log", c.device.Path, topic, 0)
}

// produce writes n batches of one record.
func (c *cluster) produce(n int) {
	for range n {
		value := bytes.Repeat(fmt.Appendf(nil, "%08d", len(c.acked)), recordSize/8)
		r, err := c.client.ProduceSync(c.ctx, &kgo.Record{Value: value}).First()
		c.check(err)
		if c.acked[r.Offset] != nil {
			c.Fatalf("offset %d was acknowledged twice", r.Offset)
		}
		c.acked[r.Offset] = value
	}
}

// consume reads all acknowledged records.
func (c *cluster) consume() {
	consumer := c.newClient(kgo.ConsumeTopics(topic))
	defer consumer.Close()
	for left := len(c.acked); left > 0; {
		consumer.PollFetches(c.ctx).EachRecord(func(r *kgo.Record) {
			if want := c.acked[r.Offset]; want != nil && !bytes.Equal(r.Value, want) {
				c.Fatalf("offset %d has another record than was acknowledged", r.Offset)
			} else if want != nil {
				left--
			}
		})
		if c.ctx.Err() != nil {
			c.Fatalf("%d of %d acknowledged records are not served", left, len(c.acked))
		}
	}
}

// leadFromNode1 waits until node 1 is in sync, and makes it the leader.
func (c *cluster) leadFromNode1() {
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}
	c.check(c.nodes[0].Await(c.ctx, "node 1 to lead", func() error {
		_, _ = elect.RequestWith(c.ctx, c.client) // the metadata has the result
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(c.ctx, c.client)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			if *t.Topic == topic && t.Partitions[0].Leader == 1 {
				return nil
			}
		}
		return fmt.Errorf("the metadata is %+v", resp.Topics)
	}))
}

// awaitCheckpoints waits until node 1's checkpoints show that all records are durable. Until then,
// recovery may cut off the last batch and fetch it again.
func (c *cluster) awaitCheckpoints() {
	for name, offset := range map[string]int{
		"recovery-point-offset-checkpoint": len(c.acked) - 1,
		"replication-offset-checkpoint":    len(c.acked),
	} {
		c.check(c.nodes[0].Await(c.ctx, name, func() error {
			text, err := os.ReadFile(c.device.Path + "/data/" + name)
			if err == nil && !strings.Contains(string(text), fmt.Sprintf("%s 0 %d\n", topic, offset)) {
				err = fmt.Errorf("it has %q", text)
			}
			return err
		}))
	}
}
