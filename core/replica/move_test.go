package replica

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// restartWithSecondDir restarts a broker with another log directory, "e", and returns its disk.
func (c *cluster) restartWithSecondDir(n *testNode) *simdisk.Disk {
	n.kill(false)
	second := simdisk.New(n.loop, 8, simdisk.Options{})
	c.dirs = func(at *testNode, e *env.Env) []*storage.LogDir {
		if at != n {
			return oneDir(at, e)
		}
		other := *e
		other.Disk = second
		return append(oneDir(n, e), storage.NewLogDir(&other, "e", [16]byte{2}))
	}
	n.start()
	c.publish(n.id)
	c.until("online", func() bool { return n.partition() != nil && n.partition().isOnline() })
	return second
}

// The destination disk hangs while the replica truncates two records and fetches others. So the
// move sees only the result, which may be shorter than its copy, as long, or longer.
func TestAMovedLogHasNoRecordThatTheReplicaTruncatedDuringTheMove(t *testing.T) {
	for _, isWholeEpoch := range []bool{false, true} {
		for _, replacement := range []string{"", "n1", "n1 n2", "n1 n2 n3"} {
			c := newCluster(t, 2, func(cfg *Config) { cfg.DefaultMinISR = 1 })
			a, b := c.nodes[1], c.nodes[2]
			second := c.restartWithSecondDir(a)
			c.mustProduce(a, acksAll, "common")
			b.kill(false)
			if isWholeEpoch {
				c.change(1)
				c.publish(1)
			}
			p, to := a.partition(), a.logs.Dirs()[1]
			c.mustProduce(a, 1, "lost1")
			if err := a.m.AlterReplicaLogDir(tp, to.Path); err != nil {
				t.Fatal(err)
			}
			c.until("the copy is complete", func() bool { return p.move.near })
			second.Freeze()
			c.mustProduce(a, 1, "lost2")
			c.until("the copy hangs", func() bool { return p.FutureLog().NextOffset() == 3 })

			b.start()
			c.change(2)
			c.publish(2)
			c.until("2 leads", func() bool { q := b.partition(); return q != nil && q.IsLeader() })
			want := strings.Fields("common " + replacement)
			for _, value := range want[1:] {
				c.mustProduce(b, 1, value)
			}
			c.publish(1)
			c.run(time.Second)
			c.until("1 has the records of 2", c.sameEnd(2, 1))

			second.Thaw()
			assigned := metadata.NewPartitionChange(topicID, 0)
			assigned.Directories = [][16]byte{to.ID, {1}}
			c.apply(assigned)
			c.publish(1, 2)
			c.until("the move ends", func() bool { return p.Log().LogDir() == to })
			c.change(1, 1)
			c.publish(1, 2)
			c.until("1 leads", p.IsLeader)
			if got := c.consume(a, 0); !slices.Equal(got, want) {
				t.Errorf("whole epoch %t: the moved log has %v, want %v", isWholeEpoch, got, want)
			}
		}
	}
}

func TestLookupByTimestampContinuesInTheMovedLog(t *testing.T) {
	for _, timestamp := range []int64{0, maxTimestamp} {
		c := newCluster(t, 1, nil)
		n := c.nodes[1]
		c.restartWithSecondDir(n)
		p, to := n.partition(), n.logs.Dirs()[1]
		c.mustProduce(n, 1, "a")
		if err := n.m.AlterReplicaLogDir(tp, to.Path); err != nil {
			t.Fatal(err)
		}
		c.until("the copy is complete", func() bool { return p.move.near })
		n.disk.Freeze()
		var got *ListOffsetResult
		query := ListOffsetQuery{Timestamp: timestamp, CurrentLeaderEpoch: noEpoch, ReplicaID: consumerID}
		n.m.ListOffset(tp, query, func(r ListOffsetResult) { got = &r })
		assigned := metadata.NewPartitionChange(topicID, 0)
		assigned.Directories = [][16]byte{to.ID}
		c.apply(assigned)
		c.publish(1)
		c.until("the logs are swapped", func() bool { return p.Log().LogDir() == to })
		n.disk.Thaw()
		c.until("the lookup ends", func() bool { return got != nil })
		if got.Err != nil || got.Offset != 0 {
			t.Errorf("timestamp %d: %+v", timestamp, got)
		}
	}
}
