//go:build memory && linux

package decompression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

const memoryCap = 64 << 20

// settings shorten waits, and allow the largest case. Snappy compresses it only to a twentieth.
const settings = `
node.id=1
log.dirs=data
message.max.bytes=5000000
log.cleaner.backoff.ms=50
log.initial.task.delay.ms=0
log.retention.check.interval.ms=50
remote.log.storage.system.enable=true
remote.log.manager.task.interval.ms=50
rsm.config.dir=remote
rlmm.config.remote.log.metadata.topic.num.partitions=1
rlmm.config.remote.log.metadata.topic.replication.factor=1
rlmm.config.remote.log.metadata.topic.min.isr=1
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
share.coordinator.state.topic.num.partitions=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.share.assignment.interval.ms=0
controller.listener.names=CONTROLLER
`

// node is a lockstepd whose cap is its memory.max.bytes.
type node struct {
	*harness.Capped
	ctx    context.Context // of the running cell
	dir    string
	port   int
	client *kgo.Client
	peak   int64 // of its processes that have ended, and of its tools
}

func (n *node) addr() string { return harness.Addr(n.port) }

func (n *node) configure() (err error) {
	if n.port, err = harness.Ports(2); err != nil {
		return err
	}
	text := settings + fmt.Sprintf("memory.max.bytes=%d\ncontroller.quorum.voters=1@%s\n"+
		"listeners=PLAINTEXT://%s,CONTROLLER://%[2]s\n", memoryCap, harness.Addr(n.port+1), n.addr())
	return os.WriteFile(filepath.Join(n.dir, "server.properties"), []byte(text), 0o600)
}

func (n *node) run(logFile string, args ...string) (*harness.Capped, error) {
	cmd := harness.Command(context.Background(), *program, args...)
	cmd.Dir = n.dir
	return harness.StartCapped(cmd, filepath.Join(n.dir, logFile), memoryCap)
}

func (n *node) start() (err error) {
	if n.Capped, err = n.run("log", "--config", "server.properties"); err != nil {
		return err
	}
	n.client = n.connect()
	return n.AwaitReady(n.ctx, 1)
}

func (n *node) kill() {
	if n.Capped != nil {
		n.peak = max(n.peak, n.Peak())
		n.client.Close()
		n.Kill()
	}
}

// tool runs a command of lockstepd under the cap.
func (n *node) tool(args ...string) error {
	p, err := n.run("tool.log", args...)
	if err != nil {
		return err
	}
	defer os.Remove(filepath.Join(n.dir, "tool.log"))
	defer p.Kill()
	if err = p.Wait(); err != nil {
		err = cmp.Or(p.Exceeded(), fmt.Errorf("%s: %w: %s", args[0], err, harness.Tail(p.Log())))
	}
	n.peak = max(n.peak, p.Peak())
	return err
}

func (n *node) connect() *kgo.Client {
	const lastWithTopicNames = 12
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Produce.Int16(), lastWithTopicNames)
	versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), lastWithTopicNames)
	c, _ := kgo.NewClient(kgo.SeedBrokers(n.addr()), kgo.MaxVersions(versions),
		kgo.RequestRetries(0), kgo.MetadataMinAge(10*time.Millisecond))
	return c
}

func (n *node) await(what string, try func() error) error { return n.Await(n.ctx, what, try) }

// create makes a topic with configs of the form key=value, and waits for its partitions.
func (n *node) create(topic string, partitions int, configs ...string) error {
	values, admin := map[string]*string{}, kadm.NewClient(n.client)
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		values[key] = &value
	}
	if _, err := admin.CreateTopic(n.ctx, int32(partitions), 1, values, topic); err != nil {
		return err
	}
	return n.awaitLeader(topic)
}

func (n *node) awaitLeader(topic string) error {
	return n.await("a leader", func() error {
		ends, err := kadm.NewClient(n.client).ListEndOffsets(n.ctx, topic)
		return cmp.Or(err, ends.Error())
	})
}

// produce sends a batch to each of the first partitions, in one request.
func (n *node) produce(c *kgo.Client, topic string, partitions int, b record.Batch) error {
	return n.produceRange(c, topic, 0, partitions, b)
}

func (n *node) produceRange(c *kgo.Client, topic string, from, to int, b record.Batch) error {
	t := kmsg.ProduceRequestTopic{Topic: topic}
	for i := int32(from); i < int32(to); i++ {
		t.Partitions = append(t.Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: i, Records: b})
	}
	req := kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 60_000}
	req.Topics = append(req.Topics, t)
	resp, err := req.RequestWith(n.ctx, c.SeedBrokers()[0])
	if err != nil {
		return err
	}
	for _, p := range resp.Topics[0].Partitions {
		if err = kerr.ErrorForCode(p.ErrorCode); err != nil && p.ErrorMessage != nil {
			return fmt.Errorf("%w: %s", err, *p.ErrorMessage)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// supersede writes the key of the first record of each case again. Its timestamp rolls a segment.
func (n *node) supersede(topic string) error {
	w := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	w.Append(time.Now().UnixMilli(), []byte("a"), key)
	return n.produce(n.client, topic, 1, w.Build())
}

// first returns the first batch of a topic.
func (n *node) first(topic string) (record.Batch, error) {
	req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	req.MaxWaitMillis, req.MinBytes, p.PartitionMaxBytes = 500, 1, 1
	req.Topics = []kmsg.FetchRequestTopic{
		{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}},
	}
	resp, err := req.RequestWith(n.ctx, n.client.SeedBrokers()[0])
	if err != nil {
		return nil, err
	}
	got := resp.Topics[0].Partitions[0]
	b, _, err := record.Parse(got.RecordBatches)
	return b, errors.Join(kerr.ErrorForCode(got.ErrorCode), err)
}

func (n *node) segment(topic string) string {
	return filepath.Join(n.dir, "data", topic+"-0", "00000000000000000000.log")
}

// store creates a topic that begins with the case. If the node would reject the case, its next
// start finds it in the segment.
func (n *node) store(topic string, c *worstCase, configs ...string) error {
	if err := n.create(topic, 1, configs...); err != nil {
		return err
	}
	if !c.isRejected {
		return n.produce(n.client, topic, 1, c.batch(false))
	}
	n.kill()
	if err := os.WriteFile(n.segment(topic), c.batch(false), 0o600); err != nil {
		return err
	}
	if err := n.start(); err != nil {
		return err
	}
	return n.awaitLeader(topic)
}
