package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// newReplica returns broker 2 with an empty replica of a tiered topic, which is still Opening.
func newReplica(t *testing.T) (*testNode, *Partition) {
	c := newCluster(t, 2, func(cfg *Config) {
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			log := storage.DefaultLogConfig()
			log.Tiered = true
			return log
		}
	})
	n := c.nodes[2]
	n.m.SetResumes(func() bool { return true })
	c.assign([]int32{1}, 1)
	c.publish(2)
	c.run(time.Second)
	c.assign([]int32{1}, 1, 2)
	c.change(metadata.NoLeader)
	c.publish(2)
	c.until("hosted", func() bool { return n.partition() != nil })
	return n, n.partition()
}

// cause does what gives a replica the role, and waits for it.
func (n *testNode) cause(p *Partition, next Role) {
	c := n.c
	switch {
	case next == Offline:
		n.loop.Post(func() { n.m.FailLogDir(n.logs.Dirs()[0], errors.New("broken")) })
	case next == Removed:
		n.loop.Post(func() { n.m.drop(p) })
	case next == Leader && p.role == Resuming:
		n.loop.Post(p.Lead)
	case next == Leader:
		c.change(2, 1, 2)
	case next == Resuming:
		c.change(1, 1) // the broker misses this epoch
		c.change(2, 2)
	case next == Follower:
		c.change(1, 1, 2)
	case next == NoLeader && p.role != Opening:
		c.change(metadata.NoLeader)
	}
	if next != Removed {
		c.publish(2)
	}
	epoch := c.partitionImage().LeaderEpoch
	c.until(next.String(), func() bool {
		return p.role == next && (!p.isOnline() || p.leaderEpoch == epoch)
	})
}

func TestEveryListedTransitionHappens(t *testing.T) {
	for from := range Role(len(roles)) {
		for _, next := range roles[from].next {
			t.Run(fmt.Sprint(from, " to ", next), func(t *testing.T) {
				n, p := newReplica(t)
				if from != Opening {
					n.cause(p, NoLeader)
					n.cause(p, from)
				}
				if p.Role() != from {
					t.Fatalf("the replica is %s", p.Role())
				}
				n.cause(p, next)
			})
		}
	}
}

func TestResumingAndOfflineReplicasEmitTheirRole(t *testing.T) {
	n, p := newReplica(t)
	n.cause(p, NoLeader)
	n.cause(p, Resuming)
	isResuming := func(e event.Event) bool {
		return e.Kind == event.BecameFollower && e.Note == "resuming"
	}
	n.cause(p, Offline)
	p.onOffline() // a second directory fails
	if !slices.ContainsFunc(n.events, isResuming) || n.count(event.ReplicaOffline) != 1 {
		t.Errorf("events: %v", n.events)
	}
}

func TestEveryOtherTransitionBreaksAnInvariant(t *testing.T) {
	for from := range Role(len(roles)) {
		for next := range Role(len(roles)) {
			if slices.Contains(roles[from].next, next) {
				continue
			}
			t.Run(fmt.Sprint(from, " to ", next), func(t *testing.T) {
				defer func() {
					x := recover()
					want := fmt.Sprintf("cannot become %s (%s,", next, from)
					if v, _ := x.(invariant.Violation); !strings.Contains(v.Text, want) {
						t.Errorf("got panic %v", x)
					}
				}()
				(&Partition{role: from}).become(next)
			})
		}
	}
}
