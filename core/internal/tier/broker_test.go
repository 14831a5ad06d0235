package tier

import (
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fataler is what tests and rapid checks have in common.
type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

// testBroker is the replicas of broker 1 on a simulated disk. The test is its controller.
type testBroker struct {
	fataler
	world    *virtual.World
	loop     *virtual.Node
	disk     *simdisk.Disk
	env      *env.Env
	image    *metadata.Image
	replicas *replica.Manager
	events   []event.Event
}

func newTestBroker(t fataler) *testBroker {
	w := virtual.New(1)
	b := &testBroker{fataler: t, world: w, loop: w.Node(1), image: metadata.NewImage()}
	b.disk = simdisk.New(b.loop, 1, simdisk.Options{})
	b.env = &env.Env{
		Loop: b.loop, Disk: b.disk, Net: simnet.New(w, 1, simnet.Options{}).Host("n1", b.loop), Event: b,
		Rand: func(purpose string) *rand.Rand { return virtual.Rand(w.Seq(), purpose) },
	}
	return b
}

func (b *testBroker) Emit(e *event.Event) { b.events = append(b.events, *e) }

func (b *testBroker) open(cfg replica.Config) {
	b.replicas = nil
	dirs := []*storage.LogDir{storage.NewLogDir(b.env, "d", [16]byte{1})}
	storage.OpenManager(b.env, dirs, cfg.LogConfig, func(logs *storage.Manager, err error) {
		b.must(err)
		b.replicas = replica.NewManager(b.env, cfg, logs, wire.NewPeers(b.env, "test", 1<<20),
			func(*kmsg.AlterPartitionRequest, func(*kmsg.AlterPartitionResponse, error)) {})
		b.replicas.SetBrokerEpoch(1)
	})
	b.until("the logs are open", func() bool { return b.replicas != nil })
	b.must(b.image.Apply(&metadata.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1}))
}

func (b *testBroker) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatalf("%v", err)
	}
}

func (b *testBroker) run(d time.Duration) { b.world.RunUntil(b.world.Now().Add(d)) }

func (b *testBroker) until(what string, holds func() bool) {
	b.Helper()
	for end := b.world.Now().Add(2 * time.Minute); !holds(); {
		if b.world.Now() > end || !b.world.Step() {
			b.Fatalf("never: %s", what)
		}
	}
}

// apply changes the metadata, and gives the replicas time to follow.
func (b *testBroker) apply(records ...metadata.Record) {
	for _, r := range records {
		b.must(b.image.Apply(r))
	}
	b.replicas.Apply(b.image.Clone(), nil)
	b.run(100 * time.Millisecond)
}

// createTopic makes broker 1 the leader and the only member of the ISR. Broker 2 never runs.
func (b *testBroker) createTopic(name string, id [16]byte, partitions int32) {
	records := []metadata.Record{&metadata.TopicRecord{Name: name, TopicID: id}}
	for i := range partitions {
		records = append(records, &metadata.PartitionRecord{
			TopicID: id, PartitionID: i, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1,
		})
	}
	b.apply(records...)
}

// elect begins another leader epoch of a topic's first partition.
func (b *testBroker) elect(id [16]byte, leader int32) {
	change := metadata.NewPartitionChange(id, 0)
	change.Leader = leader
	b.apply(change)
}

func (b *testBroker) produceBatch(p event.Partition, batch record.Batch) {
	b.Helper()
	done := false
	entries := []replica.ProduceEntry{{Partition: p, Batch: batch}}
	b.replicas.Produce(-1, time.Second, entries, nil, func(results []replica.ProduceResult) {
		b.must(results[0].Err)
		done = true
	})
	b.until("the batch is written", func() bool { return done })
}
