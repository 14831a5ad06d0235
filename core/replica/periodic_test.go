package replica

import (
	"strings"
	"testing"
	"time"
)

func TestEachReplicaDeletesOldSegmentsOncePerInterval(t *testing.T) {
	const interval = 10 * time.Second
	c := newCluster(t, 2, func(cfg *Config) { cfg.RetentionCheckInterval = interval })
	for end := int64(1); end <= 3; end++ {
		c.mustProduce(c.nodes[1], -1, "of 1970")
		c.run(interval + time.Second)
		for _, n := range c.nodes[1:] {
			if all := n.partition().Log().Segments(); len(all) != 1 || all[0].Base != end {
				t.Fatalf("broker %d has the segments %+v, want an empty one at %d", n.id, all, end)
			}
		}
	}
}

func TestEachReplicaCheckpointsItsHighWatermarkOncePerInterval(t *testing.T) {
	const interval = 10 * time.Second
	c := newCluster(t, 2, func(cfg *Config) { cfg.CheckpointInterval = interval })
	for _, want := range []string{"\nt 0 1\n", "\nt 0 2\n", "\nt 0 3\n"} {
		c.mustProduce(c.nodes[1], -1, "a")
		c.run(interval + time.Second)
		for _, n := range c.nodes[1:] {
			got := string(n.disk.Peek("replication-offset-checkpoint"))
			if !strings.Contains(got, want) {
				t.Fatalf("broker %d has the checkpoint %q, want %q", n.id, got, want)
			}
		}
	}
}

func TestFollowerTakesTheOffsetBelowWhichTombstonesMayGo(t *testing.T) {
	c := newCluster(t, 2, coordinated)
	leader := c.nodes[1]
	c.mustProduce(leader, -1, "a")
	leader.partition().log.SetRemovable(1) // as if both replicas had compacted
	c.mustProduce(leader, -1, "b")
	c.run(time.Second)
	if got := c.nodes[2].partition().log.Removable(); got != 1 {
		t.Errorf("the follower may remove tombstones below %d, want 1", got)
	}
}
