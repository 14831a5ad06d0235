package core

import (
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

// startVoters returns ready nodes that are brokers and controllers. Their ids begin at 0.
func startVoters(t *testing.T, w *virtual.World, size int) (nodes []*Broker) {
	t.Helper()
	net := simnet.New(w, 1, simnet.Options{
		ReadRegion: func(r disk.Region, p []byte) { simdisk.ReadRegion(r, p) },
	})
	voters, ready := "0@n0:9093", 0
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
		loop := w.Node(id)
		b := New(env.Env{
			Loop: loop, Disk: simdisk.New(loop, 1, simdisk.Options{}), Event: event.Discard,
			Net:  net.Host(fmt.Sprint("n", id), loop),
			Rand: func(purpose string) *rand.Rand { return virtual.Rand(1, fmt.Sprint(id, purpose)) },
		}, cfg)
		loop.Post(func() {
			b.Start(func(err error) {
				if ready++; err != nil {
					t.Fatal(err)
				}
			})
		})
		nodes = append(nodes, b)
	}
	if w.RunUntil(w.Now().Add(10 * time.Second)); ready != size {
		t.Fatalf("%d of %d nodes are ready", ready, size)
	}
	return nodes
}

func TestAFullDiskEndsTheEpochOnlyOfALeaderThatHasOtherVoters(t *testing.T) {
	for _, c := range []struct {
		voters, afterLeader int32 // the disk of that node fills
		moves               bool
	}{{3, 0, true}, {3, 1, false}, {1, 0, false}} {
		w := virtual.New(1)
		nodes := startVoters(t, w, int(c.voters))
		leader, epoch := nodes[0].quorum.LeaderAndEpoch()
		full := nodes[(leader+c.afterLeader)%c.voters]
		full.env.Loop.AfterFunc(0, full.onFullDisk)
		w.RunUntil(w.Now().Add(5 * time.Second))
		now, later := full.quorum.LeaderAndEpoch()
		if now < 0 || (now != leader) != c.moves || (later != epoch) != c.moves {
			t.Errorf("%+v: node %d led epoch %d, and node %d leads %d", c, leader, epoch, now, later)
		}
	}
}
