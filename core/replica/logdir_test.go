package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// withoutItsDisk restarts a broker with a second log directory, while the disk that it had cannot be read. What is returned has both be read at the next start.
func withoutItsDisk(c *cluster, n *testNode) (mend func()) {
	broken := true
	n.kill(false)
	second := simdisk.New(n.loop, 8, simdisk.Options{})
	c.dirs = func(at *testNode, e *env.Env) []*storage.LogDir {
		dirs := oneDir(at, e)
		if at != n {
			return dirs
		}
		other := *e
		other.Disk = second
		if broken {
			dirs[0].Break(disk.ErrIO)
		}
		return append(dirs, storage.NewLogDir(&other, "e", [16]byte{2}))
	}
	n.start()
	return func() {
		second.Kill()
		broken = false
	}
}

// assign makes the assignment, and all of it that was in sync the ISR.
func (c *cluster) assign(isr []int32, replicas ...int32) {
	r := metadata.NewPartitionChange(topicID, 0)
	r.Replicas, r.Isr, r.Directories = replicas, isr, make([][16]byte, len(replicas))
	c.apply(r)
}

// The log of a partition may lie in a directory that could not be read at the start, however often the partition goes and returns: another one
// would keep the broker from its next start, which finds both.
func TestAPartitionThatReturnsGetsNoSecondLogWhileADirectoryIsUnread(t *testing.T) {
	c := newCluster(t, 2, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	b := c.nodes[2]
	c.mustProduce(c.nodes[1], acksAll, "m1")
	mend := withoutItsDisk(c, b)
	c.publish(1, 2)
	c.until("offline", func() bool { return b.partition() != nil && b.partition().role == Offline })
	c.assign([]int32{1}, 1)
	c.publish(1, 2)
	c.until("gone", func() bool { return b.partition() == nil })
	c.assign([]int32{1}, 1, 2)
	c.publish(1, 2)
	c.until("back", func() bool { return b.partition() != nil })
	c.run(time.Second)
	if b.partition().role != Offline || b.logs.Get(tp) != nil {
		t.Error("it has a second log")
	}
	mend()
	b.kill(false)
	b.start()
	c.publish(1, 2)
	c.until("in sync", func() bool { return c.inSync(1, 2)() && c.sameEnd(1, 2)() })
}

// A partition that was created since has no log anywhere: it is made in a directory that is there.
func TestANewPartitionGetsALogWhileADirectoryIsUnread(t *testing.T) {
	c := newCluster(t, 2, nil)
	b := c.nodes[2]
	withoutItsDisk(c, b)
	c.publish(1, 2)
	c.until("offline", func() bool { return b.partition() != nil && b.partition().role == Offline })
	id, created := [16]byte{9}, event.Partition{Topic: "new"}
	c.apply(&metadata.TopicRecord{Name: created.Topic, TopicID: id})
	c.apply(&metadata.PartitionRecord{TopicID: id, Replicas: []int32{2}, Isr: []int32{2}, Leader: 2})
	img := c.image.Clone()
	b.loop.Post(func() {
		b.m.Apply(img, &metadata.Delta{Partitions: []event.Partition{created}, Created: []event.Partition{created}})
	})
	c.until("leads", func() bool { p := b.m.Partition(created); return p != nil && p.IsLeader() })
}

// Clients' batches wait for the end of a move, but not for ever: the directory that the replica moves to may have no space for the rest.
func TestBatchesWaitForAMoveForAWhileOnly(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	n := c.nodes[1]
	n.loop.Post(func() { n.partition().hold() })
	r := n.produce(1, "m1")
	c.run(n.m.cfg.FetchBackoff / 2)
	if r.done {
		t.Fatal("the batch did not wait")
	}
	c.run(n.m.cfg.FetchBackoff)
	if !r.done || r.Err != nil {
		t.Errorf("it waits still, or failed: %v", r.Err)
	}
}

func TestASourceThatFailsInASwapLeavesTheDestinationOnline(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	n := c.nodes[1]
	n.kill(false)
	second := simdisk.New(n.loop, 8, simdisk.Options{})
	c.dirs = func(n *testNode, e *env.Env) []*storage.LogDir {
		other := *e
		other.Disk = second
		return append(oneDir(n, e), storage.NewLogDir(&other, "e", [16]byte{2}))
	}
	n.start()
	c.publish(1)
	c.until("1 leads", func() bool { return n.partition() != nil && n.partition().IsLeader() })
	c.mustProduce(n, 1, "m1")
	p, from, to := n.partition(), n.logs.Dirs()[0], n.logs.Dirs()[1]
	n.loop.Post(func() { _ = p.moveTo(to) })
	c.until("the copy is complete", func() bool { return p.move != nil && p.move.near })
	n.disk.FailNextOf(func(name string) bool { return name == tp.String() }, simdisk.OpRename, disk.ErrIO)
	n.loop.Post(func() {
		p.move.swap()
		p.log.TruncateTo(p.log.LogEndOffset(), ignoreResult) // it waits for the swap
	})
	if c.run(time.Second); from.IsOnline() || !to.IsOnline() || p.role != Offline {
		t.Errorf("source online %t, destination online %t, role %v", from.IsOnline(), to.IsOnline(), p.role)
	}
}

// A read or a lookup that began earlier may end after the removal.
func TestARemovedReplicaNoLongerReportsItsFailedDirectory(t *testing.T) {
	c := newCluster(t, 2, nil)
	b := c.nodes[2]
	p := b.partition()
	b.loop.Post(p.onOffline)
	c.assign([]int32{1}, 1)
	c.publish(1, 2)
	c.until("removed", func() bool { return b.partition() == nil })
	if err := p.refusal(); err != kerr.NotLeaderForPartition {
		t.Errorf("got %v, want NOT_LEADER_OR_FOLLOWER", err)
	}
}
