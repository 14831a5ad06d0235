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
	envs  []env.Env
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
		w.envs = append(w.envs, env.Env{
			Loop: loop, Disk: simdisk.New(loop, 1, simdisk.Options{}), Event: event.Discard,
			Net:  w.net.Host(fmt.Sprint("n", id), loop),
			Rand: func(purpose string) *rand.Rand { return virtual.Rand(1, fmt.Sprint(id, purpose)) },
		})
		w.nodes = append(w.nodes, New(w.envs[id], cfg))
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

// kill ends a node's process, and returns its disk.
func (w *testVoters) kill(id int) *simdisk.Disk {
	e := w.envs[id]
	e.Loop.(*virtual.Node).Kill()
	e.Disk.(*simdisk.Disk).Kill()
	e.Net.(*simnet.Host).Crash(false)
	return e.Disk.(*simdisk.Disk)
}

// restart starts a killed node, and runs the cluster for a minute.
func (w *testVoters) restart(id int) {
	b := New(w.envs[id], w.nodes[id].cfg)
	w.nodes[id] = b
	b.env.Loop.AfterFunc(0, func() { b.Start(func(error) {}) })
	w.run(time.Minute)
}

// Node 0 is down, and may have committed records that node 1 lacks after a file-by-file copy.
func TestAVoterWithAMixedLogVotesOnlyAfterTheOthersHaveReported(t *testing.T) {
	for _, isMixed := range []bool{false, true} {
		w := startVoters(t, 3)
		w.kill(0)
		w.kill(2)
		if d := w.kill(1); isMixed {
			if err := errors.Join(d.Put("t-0/00000000000000000000.log", []byte{}),
				d.Put("t-0/mixed-files", []byte{})); err != nil {
				t.Fatal(err)
			}
		}
		w.restart(1)
		w.restart(2)
		if w.nodes[2].ready == isMixed {
			t.Errorf("mixed=%t: two voters have formed a quorum: %t", isMixed, w.nodes[2].ready)
		}
		if w.restart(0); !w.nodes[1].ready || !w.nodes[1].quorum.MayVote() {
			t.Errorf("mixed=%t: node 1 has not returned to the quorum", isMixed)
		}
	}
}
