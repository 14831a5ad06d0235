// Package testbroker gives unit tests the replicas of one broker.
package testbroker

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

// T is what tests and rapid checks have in common.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Broker is the replicas of broker 1 on a simulated disk. The test is its controller.
type Broker struct {
	T
	World    *virtual.World
	Loop     *virtual.Node
	Disk     *simdisk.Disk
	Env      *env.Env
	Image    *metadata.Image
	Replicas *replica.Manager
	Events   []event.Event
	// OnBarrier takes the place of the controller for a request without topics, unless it is nil.
	OnBarrier func(done func(*kmsg.AlterPartitionResponse, error))
}

// New returns a broker whose logs are not open yet.
func New(t T) *Broker {
	w := virtual.New(1)
	b := &Broker{T: t, World: w, Loop: w.Node(1), Image: metadata.NewImage()}
	b.Disk = simdisk.New(b.Loop, 1, simdisk.Options{})
	b.Env = &env.Env{
		Loop: b.Loop, Disk: b.Disk, Net: simnet.New(w, 1, simnet.Options{}).Host("n1", b.Loop), Event: b,
		Rand: func(purpose string) *rand.Rand { return virtual.Rand(w.Seq(), purpose) },
	}
	return b
}

// Emit adds an event to Events.
func (b *Broker) Emit(e *event.Event) { b.Events = append(b.Events, *e) }

// Open opens the logs, and registers the broker.
func (b *Broker) Open(cfg replica.Config) {
	b.Replicas = nil
	dirs := []*storage.LogDir{storage.NewLogDir(b.Env, "d", [16]byte{1})}
	storage.OpenManager(b.Env, dirs, cfg.LogConfig, func(logs *storage.Manager, err error) {
		b.Must(err)
		b.Replicas = replica.NewManager(b.Env, cfg, logs, wire.NewPeers(b.Env, "test", 1<<20),
			b.alterPartition)
		b.Replicas.SetBrokerEpoch(1)
	})
	b.Until("the logs are open", func() bool { return b.Replicas != nil })
	b.Must(b.Image.Apply(&metadata.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1}))
}

// alterPartition is a controller that changes no ISR. The broker's image is always current, so it
// responds to a request without topics, which asks for a barrier.
func (b *Broker) alterPartition(
	req *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error),
) {
	if len(req.Topics) == 0 && b.OnBarrier != nil {
		b.OnBarrier(done)
	} else if len(req.Topics) == 0 {
		b.Env.Loop.Defer(func() { done(kmsg.NewPtrAlterPartitionResponse(), nil) })
	}
}

// Must fails the test on an error.
func (b *Broker) Must(err error) {
	b.Helper()
	if err != nil {
		b.Fatalf("%v", err)
	}
}

// Run lets simulated time pass.
func (b *Broker) Run(d time.Duration) { b.World.RunUntil(b.World.Now().Add(d)) }

// Until runs until a condition holds, and fails the test after two simulated minutes.
func (b *Broker) Until(what string, holds func() bool) {
	b.Helper()
	for end := b.World.Now().Add(2 * time.Minute); !holds(); {
		if b.World.Now() > end || !b.World.Step() {
			b.Fatalf("never: %s", what)
		}
	}
}

// Apply changes the metadata, and gives the replicas time to follow.
func (b *Broker) Apply(records ...metadata.Record) {
	for _, r := range records {
		b.Must(b.Image.Apply(r))
	}
	b.Replicas.Apply(b.Image.Clone(), nil)
	b.Run(100 * time.Millisecond)
}

// CreateTopic makes broker 1 the leader and the only member of the ISR. Broker 2 never runs.
func (b *Broker) CreateTopic(name string, id [16]byte, partitions int32) {
	records := []metadata.Record{&metadata.TopicRecord{Name: name, TopicID: id}}
	for i := range partitions {
		records = append(records, &metadata.PartitionRecord{
			TopicID: id, PartitionID: i, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1,
		})
	}
	b.Apply(records...)
}

// Elect begins another leader epoch of a topic's first partition.
func (b *Broker) Elect(id [16]byte, leader int32) {
	change := metadata.NewPartitionChange(id, 0)
	change.Leader = leader
	b.Apply(change)
}

// ProduceBatch appends a batch with acks=all.
func (b *Broker) ProduceBatch(p event.Partition, batch record.Batch) {
	b.Helper()
	done := false
	entries := []replica.ProduceEntry{{Partition: p, Batch: batch}}
	b.Replicas.Produce(-1, time.Second, entries, nil, func(results []replica.ProduceResult) {
		b.Must(results[0].Err)
		done = true
	})
	b.Until("the batch is written", func() bool { return done })
}
