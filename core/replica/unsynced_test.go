package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// fsyncTime is what every fsync takes here, in simulated time. All else takes far less.
const fsyncTime = 50 * time.Millisecond

// durableCluster has three brokers and a topic with flush.messages=1, which broker 1 leads.
type durableCluster struct {
	*cluster
	partitions int32
	fsyncs     [4]int // by broker, of files and directories
}

type countingDisk struct {
	disk.Disk
	fsyncs *int
}

type countingFile struct {
	disk.File
	fsyncs *int
}

func (d countingDisk) Open(name string, done func(disk.File, int64, error)) {
	d.Disk.Open(name, func(f disk.File, size int64, err error) {
		done(countingFile{f, d.fsyncs}, size, err)
	})
}

func (d countingDisk) SyncDir(dir string, done func(error)) {
	*d.fsyncs++
	d.Disk.SyncDir(dir, done)
}

func (f countingFile) Sync(done func(error)) {
	*f.fsyncs++
	f.File.Sync(done)
}

// newDurableCluster commits one record in each partition: the first of a leader epoch also waits
// for the epoch checkpoint.
func newDurableCluster(t *testing.T, partitions int32, configure func(*Config)) *durableCluster {
	disks := simdisk.Options{SyncDelay: simdisk.Range{Min: fsyncTime, Max: fsyncTime}}
	c := &durableCluster{partitions: partitions}
	c.cluster = newClusterOn(t, 3, disks, func(cfg *Config) {
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			log := storage.DefaultLogConfig()
			log.FlushMessages = 1
			return log
		}
		if configure != nil {
			configure(cfg)
		}
	})
	for i := int32(1); i < partitions; i++ {
		all := []int32{1, 2, 3}
		c.apply(&metadata.PartitionRecord{
			TopicID: topicID, PartitionID: i, Replicas: all, Isr: all, Leader: 1, LeaderEpoch: 1,
		})
	}
	c.publish(1, 2, 3)
	c.run(2 * time.Second)
	c.produceToAll()
	c.run(time.Second)
	return c
}

// countFsyncs restarts the brokers on disks that count. Their regions cannot be read.
func (c *durableCluster) countFsyncs() {
	c.dirs = func(n *testNode, e *env.Env) []*storage.LogDir {
		counted := *e
		counted.Disk = countingDisk{e.Disk, &c.fsyncs[n.id]}
		return oneDir(n, &counted)
	}
	for _, n := range c.nodes[1:] {
		n.kill(false)
		n.start()
	}
	c.publish(1, 2, 3)
	c.run(2 * time.Second)
	c.produceToAll()
	c.run(time.Second)
	c.fsyncs = [4]int{}
}

// produceToAll sends one request with acks=all and a record for each partition, and waits for it.
func (c *durableCluster) produceToAll() (took time.Duration) {
	c.Helper()
	var entries []ProduceEntry
	for i := range c.partitions {
		id := event.Partition{Topic: tp.Topic, Index: i}
		entries = append(entries, ProduceEntry{Partition: id, Batch: batch("old")})
	}
	a, began, answered := c.nodes[1], c.world.Now(), false
	a.loop.Post(func() {
		a.m.Produce(acksAll, 5*time.Second, entries, nil, func(results []ProduceResult) {
			answered = true
			for _, r := range results {
				if r.Err != nil {
					c.Errorf("produce: %v", r.Err)
				}
			}
		})
	})
	c.until("the produce is answered", func() bool { return answered })
	return c.world.Now().Sub(began)
}

// stallLeader lets the leader write what was just sent to it, and holds up its fsync until Thaw.
// The followers have the records on their disks when it returns.
func (c *durableCluster) stallLeader(end int64) {
	c.Helper()
	a := c.nodes[1]
	c.until("the leader has written", func() bool { return a.partition().log.FetchableEnd() == end })
	a.disk.Freeze()
	c.until("the followers have synced", func() bool {
		return a.partition().RemoteLEO(2) == end && a.partition().RemoteLEO(3) == end
	})
}

func TestLoneWriteWaitsForOneFsync(t *testing.T) {
	for _, partitions := range []int32{1, 8} {
		t.Run(fmt.Sprint(partitions, " partitions"), func(t *testing.T) {
			c := newDurableCluster(t, partitions, nil)
			c.countFsyncs()
			if took := c.produceToAll(); took < fsyncTime || took > fsyncTime*11/10 {
				t.Errorf("the write took %v of simulated time, and an fsync takes %v", took, fsyncTime)
			}
			n := int(partitions)
			if want := [4]int{0, n, n, n}; c.fsyncs != want {
				t.Errorf("fsyncs by broker: %v, want %v", c.fsyncs[1:], want[1:])
			}
		})
	}
}

func TestWritesDuringAnFsyncShareTheNextOne(t *testing.T) {
	c := newDurableCluster(t, 1, nil)
	c.countFsyncs()
	var all []*produced
	for range 40 {
		all = append(all, c.nodes[1].produce(acksAll, "m"))
		c.run(time.Millisecond)
	}
	c.run(fsyncTime * 13 / 10)
	if i := slices.IndexFunc(all, func(r *produced) bool { return !r.done || r.Err != nil }); i >= 0 {
		t.Errorf("write %d after the time of two fsyncs: %+v", i, all[i])
	}
	if want := [4]int{0, 2, 2, 2}; c.fsyncs != want {
		t.Errorf("fsyncs by broker: %v, want %v", c.fsyncs[1:], want[1:])
	}
}

func TestNothingCountsBeforeTheLeadersFsync(t *testing.T) {
	c := newDurableCluster(t, 1, func(cfg *Config) { cfg.ReplicaLagTimeMax = time.Second })
	a := c.nodes[1]
	all, one := a.produce(acksAll, "m1"), a.produce(acksLeader, "m2")
	marker := &produced{}
	a.loop.Post(func() {
		b := record.BuildMarker(7, 0, record.Marker{Commit: true}, 1)
		a.m.Produce(acksAll, time.Minute, []ProduceEntry{{Partition: tp, Batch: b}}, nil,
			func(r []ProduceResult) { marker.ProduceResult, marker.done = r[0], true })
		if _, err := a.partition().Append(ProduceEntry{Batch: batch("of a coordinator")}); err != nil {
			t.Error(err)
		}
	})
	c.stallLeader(5)
	c.run(3 * time.Second)
	if all.done || one.done || marker.done {
		t.Errorf("acknowledged: acks=all %t, acks=1 %t, marker %t", all.done, one.done, marker.done)
	}
	if got := c.consume(a, 1); a.hw() != 1 || c.nodes[2].hw() != 1 || len(got) > 0 {
		t.Errorf("a consumer reads %v%s", got, c.describe())
	}
	if a.count(event.IsrProposed)+c.nodes[2].count(event.Truncated) > 0 {
		t.Error("a follower that is ahead of the leader's fsync was treated as wrong", c.describe())
	}
	a.disk.Thaw()
	c.run(2 * fsyncTime)
	for _, r := range []*produced{all, one, marker} {
		if !r.done || r.Err != nil || a.hw() != 5 {
			t.Errorf("after the fsync: %+v%s", r, c.describe())
		}
	}
}

func TestShrinkingISRCommitsNothingBeforeTheLeadersFsync(t *testing.T) {
	c := newDurableCluster(t, 1, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	a := c.nodes[1]
	r := a.produce(acksAll, "m1")
	c.stallLeader(2)
	c.change(0, 1)
	c.publish(1)
	c.until("the leader is alone", c.inSync(1))
	c.run(time.Second)
	if r.done || a.hw() != 1 {
		t.Error("committed without the leader's fsync", c.describe())
	}
}

// Followers of Apache Kafka truncate by these two responses as well.
func TestFollowerIsToldNoEndBelowWhatItFetched(t *testing.T) {
	c := newDurableCluster(t, 1, nil)
	a := c.nodes[1]
	a.produce(acksAll, "m1")
	c.stallLeader(2)
	if _, end, err := a.m.OffsetForLeaderEpoch(tp, 1, 1); end != 2 || err != nil {
		t.Errorf("OffsetForLeaderEpoch: %d, %v", end, err)
	}
	for replica, want := range map[int32]int64{2: 2, consumerID: 1} {
		q := ListOffsetQuery{Timestamp: latestTimestamp, CurrentLeaderEpoch: 1, ReplicaID: replica}
		var got ListOffsetResult
		a.m.ListOffset(tp, q, func(r ListOffsetResult) { got = r })
		if got.Offset != want || got.Err != nil {
			t.Errorf("ListOffsets of replica %d: %+v, want %d", replica, got, want)
		}
	}
}

func TestLeaderReturnsWithAShorterLogThanItsFollowers(t *testing.T) {
	for next, want := range map[int32][]string{1: {"old", "m2"}, 2: {"old", "m1", "m2"}} {
		t.Run(fmt.Sprint("broker ", next, " is elected"), func(t *testing.T) {
			c := newDurableCluster(t, 1, nil)
			a := c.nodes[1]
			r := a.produce(acksLeader, "m1")
			c.stallLeader(2)
			a.loop.Kill()
			a.disk.WorstPowerLoss()
			a.kill(true)
			a.disk.Thaw()
			a.start()
			if end := a.logs.Get(tp).LogEndOffset(); end != 1 || r.done {
				t.Fatalf("the leader's log ends at %d; acknowledged: %t", end, r.done)
			}
			c.change(next, 1, 2, 3)
			c.publish(1, 2, 3)
			c.run(time.Minute) // the followers' connections time out
			c.mustProduce(c.leader(), acksAll, "m2")
			c.run(time.Second)
			for _, n := range c.nodes[1:] {
				params := FetchParams{ReplicaID: -1, AnyReplica: true, MaxBytes: 1 << 20}
				var got []string
				for range want {
					from := NewFetchEntry(tp, int64(len(got)), 1<<20)
					got = append(got, c.mustFetch(n, params, from).values...)
				}
				if !slices.Equal(got, want) {
					t.Errorf("broker %d has %v, want %v", n.id, got, want)
				}
			}
		})
	}
}
