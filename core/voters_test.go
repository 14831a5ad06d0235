package core

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// testVoters is a cluster whose nodes are brokers and controllers. Node i is the host "ni".
type testVoters struct {
	world *virtual.World
	net   *simnet.Net
	nodes []*Broker
}

// newVoters returns nodes that have not started.
func newVoters(t *testing.T, size int) *testVoters {
	t.Helper()
	w := &testVoters{world: virtual.New(1)}
	w.net = simnet.New(w.world, 1, simnet.Options{
		ReadRegion: func(r disk.Region, p []byte) { simdisk.ReadRegion(r, p) },
	})
	voters := "0@n0:9093"
	for id := 1; id < size; id++ {
		voters += fmt.Sprintf(",%d@n%[1]d:9093", id)
	}
	for id := range int32(size) {
		cfg, _, err := config.Parse([]config.Property{
			{Key: "node.id", Value: fmt.Sprint(id)},
			{Key: "process.roles", Value: "broker,controller"},
			{Key: "listeners", Value: fmt.Sprintf("PLAINTEXT://n%d:9092,CONTROLLER://n%[1]d:9093", id)},
			{Key: "controller.quorum.voters", Value: voters},
		})
		if err != nil {
			t.Fatal(err)
		}
		loop := w.world.Node(id)
		w.nodes = append(w.nodes, New(env.Env{
			Loop: loop, Disk: simdisk.New(loop, 1, simdisk.Options{}), Event: event.Discard,
			Net:  w.net.Host(fmt.Sprint("n", id), loop),
			Rand: func(purpose string) *rand.Rand { return virtual.Rand(1, fmt.Sprint(id, purpose)) },
		}, cfg))
	}
	return w
}

func (w *testVoters) run(d time.Duration) { w.world.RunUntil(w.world.Now().Add(d)) }

// start returns the results of all calls of Start.
func (w *testVoters) start() (results []error) {
	for _, b := range w.nodes {
		b.env.Loop.AfterFunc(0, func() { b.Start(func(err error) { results = append(results, err) }) })
	}
	w.run(10 * time.Second)
	return results
}

// startVoters returns ready nodes.
func startVoters(t *testing.T, size int) *testVoters {
	t.Helper()
	w := newVoters(t, size)
	if results := w.start(); len(results) != size || errors.Join(results...) != nil {
		t.Fatalf("%d nodes have started with %v", size, results)
	}
	return w
}
