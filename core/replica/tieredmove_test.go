package replica

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// Local retention overtakes a throttled copy, which then starts again at the new local start.
func TestAMoveOfATieredLogCopiesOnlyWhatIsOnDisk(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) {
		cfg.FetchPartitionMaxBytes = 10_000
		cfg.Throttle.Rates = func() (int64, int64, int64) { return 0, 0, 10_000 }
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			log := storage.DefaultLogConfig()
			log.Tiered, log.SegmentBytes, log.RetentionMs = true, 15_000, -1
			return log
		}
	})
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
	for range 10 {
		c.mustProduce(n, 1, strings.Repeat("x", 10_000))
	}
	log := n.partition().Log()
	offload := func(copied int64) {
		c.until("local retention", func() bool {
			log.SetCopiedUpTo(copied)
			log.DeleteOldSegments(func(error) {})
			return log.LocalStartOffset() == copied
		})
	}
	futureHas := func(from, upTo int64) func() bool {
		return func() bool {
			f := n.partition().FutureLog()
			return f != nil && f.LocalStartOffset() == from && f.LogEndOffset() >= upTo
		}
	}
	offload(2)
	if err := n.m.AlterReplicaLogDir(tp, "e"); err != nil {
		t.Fatal(err)
	}
	c.until("the copy has begun", futureHas(2, 3))
	offload(7)
	c.until("the copy is complete", futureHas(7, 10))
	future := n.partition().FutureLog()
	if future.LogStartOffset() != 0 || !slices.Equal(future.Epochs(), log.Epochs()) {
		t.Errorf("the copy starts at %d with the epochs %v", future.LogStartOffset(), future.Epochs())
	}
}
