package replica

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const keepAliveLag = 4 * time.Second

func withCutOff(c *Config) { c.CutOffHandOver, c.ReplicaLagTimeMax = true, keepAliveLag }

// mustHear runs for three lag times, in which the leader must never count the follower as silent.
func (c *cluster) mustHear(leader, follower *testNode) {
	c.Helper()
	for range 60 {
		c.run(keepAliveLag / 20)
		if silence := leader.m.silenceOf(follower.id); silence > keepAliveLag/2 {
			c.Fatalf("leader %d has not heard broker %d for %s", leader.id, follower.id, silence)
		}
	}
}

func TestLeaderHearsAFollowerThatWritesForLong(t *testing.T) {
	c := newCluster(t, 2, withCutOff)
	leader, follower := c.nodes[1], c.nodes[2]
	c.mustProduce(leader, -1, "a")
	follower.disk.Freeze()
	c.mustProduce(leader, 1, "b")
	c.mustHear(leader, follower)
	if isr := c.partitionImage().ISR; !slices.Equal(isr, []int32{leader.id}) {
		t.Fatalf("the ISR is %v, though the follower lacks a record", isr)
	}

	follower.disk.Thaw()
	c.until("the follower is in sync", func() bool { return len(c.partitionImage().ISR) == 2 })
	c.run(keepAliveLag)
	if follower.m.fetchers[0].keepAlive.isArmed {
		t.Error("an idle fetcher keeps its timer")
	}
}

func TestLeaderHearsAFollowerThatWritesALateResponse(t *testing.T) {
	c := newCluster(t, 2, withCutOff)
	leader, follower := c.nodes[1], c.nodes[2]
	c.mustProduce(leader, -1, "a")
	follower.disk.Freeze()
	c.net.SetBandwidth("n1", "n2", 10_000)
	c.mustProduce(leader, 1, strings.Repeat("x", 15_000)) // the response takes 1.5 s
	c.mustHear(leader, follower)
}

func TestNewLeaderHearsFollowersThatFinishEarlierWrites(t *testing.T) {
	c := newCluster(t, 3, withCutOff)
	old, next, follower := c.nodes[1], c.nodes[2], c.nodes[3]
	c.mustProduce(old, -1, "a")
	follower.disk.Freeze()
	c.mustProduce(old, 1, "b")
	old.disk.Freeze()
	old.produce(1, "c")
	c.run(100 * time.Millisecond)
	c.change(next.id, 1, 2, 3)
	c.publish(1, 2, 3)
	c.run(keepAliveLag / 4)
	c.mustHear(next, old)
	c.mustHear(next, follower)
}
