//go:build linux

package baddisk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/interop/internal/baddevice"
)

const (
	partitions = 4
	group      = "billing"
	kafkasRule = "log.flush.interval.messages=9223372036854775807"
)

var sites = []struct {
	name, fileSystem string
	nodes            int
}{{"one node", "xfs", 1}, {"three nodes", "ext4", 3}}

func TestPowerCutsLoseNothingThatWasAcknowledged(t *testing.T) {
	t.Parallel()
	for _, s := range sites {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			c := newSite(t, s.fileSystem, s.nodes)
			for cut := range 3 {
				c.cutPowerUnderLoad()
				if records, offsets := c.lostRecords(), c.lostOffsets(); records+offsets > 0 {
					t.Fatalf("cut %d lost %d of %d acknowledged records, and %d committed offsets",
						cut+1, records, len(c.records), offsets)
				}
			}
			t.Logf("%d records and the commits %v are there", len(c.records), c.commits)
		})
	}
}

// This control shows that the cut drops unsynced writes, and that the checks notice.
func TestPowerCutLosesRecordsWithKafkasFlushRule(t *testing.T) {
	t.Parallel()
	for _, s := range sites {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			c := newSite(t, s.fileSystem, s.nodes, kafkasRule)
			c.cutPowerUnderLoad()
			records, offsets := c.lostRecords(), c.lostOffsets()
			t.Logf("lost %d of %d records, and %d committed offsets", records, len(c.records), offsets)
			if records == 0 || offsets == 0 {
				t.Error("the cut must lose both")
			}
		})
	}
}

// site has all files of all nodes on one device, so that they lose power at the same moment.
type site struct {
	*cluster
	mutex   sync.Mutex
	records map[position]string // acknowledged values
	commits [partitions]int64   // the last acknowledged offset of each partition
}

type position struct {
	partition int32
	offset    int64
}

// newSite starts nodes whose files have only ids, addresses, directories and these settings.
func newSite(t *testing.T, fileSystem string, nodes int, settings ...string) *site {
	c := &site{cluster: &cluster{T: t, device: baddevice.New(t, fileSystem)}}
	c.records = map[position]string{}
	members := c.prepare(nodes)
	members.Settings = settings
	for _, n := range c.nodes {
		n.DataDir = fmt.Sprint(c.device.Path, "/node-", n.ID)
	}
	c.check(members.Start(c.ctx))
	c.client = c.newClient()
	defer c.client.Close()
	c.check(harness.Poll(c.ctx, "the topic", func() error {
		created, err := kadm.NewClient(c.client).CreateTopic(c.ctx, partitions, -1, nil, topic)
		if err == nil && int(created.ReplicationFactor) != nodes {
			t.Fatalf("the topic has %d replicas", created.ReplicationFactor)
		}
		return err
	}))
	return c
}

// cutPowerUnderLoad returns when the nodes are ready again.
func (c *site) cutPowerUnderLoad() {
	ctx, stop := context.WithCancel(c.ctx)
	client := c.newProducer()
	var load, warm sync.WaitGroup
	for partition := range int32(partitions) {
		for _, step := range []func(context.Context, *kgo.Client, int32) error{c.write, c.commit} {
			warm.Add(1)
			load.Go(func() {
				repeat(ctx, sync.OnceFunc(warm.Done), func() error { return step(ctx, client, partition) })
			})
		}
	}
	warm.Wait()
	time.Sleep(rand.N(300 * time.Millisecond))
	c.device.CutPower()
	for _, n := range c.nodes {
		n.Kill()
	}
	stop()
	client.Close()
	load.Wait()
	c.check(c.ctx.Err())
	c.device.RestorePower()
	c.check(harness.Each(c.nodes, func(n *harness.Node) error { return n.Start(c.ctx) }))
}

// repeat runs a step until ctx ends. It calls isWarm after twenty successes, or at its end.
func repeat(ctx context.Context, isWarm func(), step func() error) {
	defer isWarm()
	for successes := 0; ctx.Err() == nil; {
		if step() != nil {
			time.Sleep(20 * time.Millisecond)
		} else if successes++; successes == 20 {
			isWarm()
		}
	}
}

// newProducer has the client's defaults, acks=all and idempotence, and retries soon.
func (c *site) newProducer() *kgo.Client {
	soon := func(int) time.Duration { return 50 * time.Millisecond }
	return c.newClient(kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryBackoffFn(soon))
}

// write produces one record, whose value no other record has.
func (c *site) write(ctx context.Context, client *kgo.Client, partition int32) error {
	value := strings.Repeat(fmt.Sprint(rand.Uint64(), " "), 1+rand.N(300))
	r, err := client.ProduceSync(ctx, &kgo.Record{Partition: partition, Value: []byte(value)}).First()
	if err != nil {
		return err
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	at := position{partition, r.Offset}
	if _, isTaken := c.records[at]; isTaken {
		c.Errorf("%+v was acknowledged twice", at)
	}
	c.records[at] = value
	return nil
}

// commit raises the group's offset. Only one goroutine commits a partition.
func (c *site) commit(ctx context.Context, client *kgo.Client, partition int32) error {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, c.commits[partition]+1, -1)
	err := kadm.NewClient(client).CommitAllOffsets(ctx, group, offsets)
	if err == nil {
		c.commits[partition]++
	}
	return err
}

// lostRecords reads each partition up to a new last record, which shows that no more will come.
func (c *site) lostRecords() int {
	producer, ends := c.newProducer(), map[position]bool{}
	defer producer.Close()
	for partition := range int32(partitions) {
		last := &kgo.Record{Partition: partition, Value: []byte("last")}
		r, err := producer.ProduceSync(c.ctx, last).First()
		c.check(err)
		ends[position{partition, r.Offset}] = true
	}
	consumer, lost := c.newClient(kgo.ConsumeTopics(topic)), maps.Clone(c.records)
	defer consumer.Close()
	for len(ends) > 0 {
		consumer.PollFetches(c.ctx).EachRecord(func(r *kgo.Record) {
			at := position{r.Partition, r.Offset}
			if delete(ends, at); lost[at] == string(r.Value) {
				delete(lost, at)
			}
		})
		c.check(c.ctx.Err())
	}
	return len(lost)
}

// lostOffsets counts the partitions whose committed offset went back. A commit that was under way
// may have advanced it by one.
func (c *site) lostOffsets() (lost int) {
	client := c.newProducer()
	defer client.Close()
	var offsets kadm.OffsetResponses
	c.check(harness.Poll(c.ctx, "the committed offsets", func() (err error) {
		offsets, err = kadm.NewClient(client).FetchOffsets(c.ctx, group)
		if errors.Is(err, kerr.GroupIDNotFound) {
			return nil
		}
		return errors.Join(err, offsets.Error())
	}))
	for partition, want := range c.commits {
		if got, _ := offsets.Lookup(topic, int32(partition)); got.At < want {
			lost++
		} else if got.At > want+1 {
			c.Errorf("partition %d has the offset %d, which was never committed", partition, got.At)
		}
	}
	return lost
}
