package replica

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/internal/handover"
)

func withSilence(c *Config) { c.FetchSilence, c.RetriesAtOnce = 2*time.Second, true }

func TestFollowerLeavesADeadConnection(t *testing.T) {
	c := newCluster(t, 2, withSilence)
	c.run(time.Second)
	c.net.LoseConnections("n1", "n2")
	r := c.nodes[1].produce(-1, "a")
	c.run(1700 * time.Millisecond)
	if !r.done || r.Err != nil || c.nodes[2].m.StalledFetches() != 1 {
		t.Errorf("%+v after %d timeouts", r, c.nodes[2].m.StalledFetches())
	}
}

func TestAFollowerWithAStalledLinkJoinsOnlyAnISRThatNeedsIt(t *testing.T) {
	isStalled := true
	c := newCluster(t, 3, func(c *Config) {
		c.CutOffHandOver = true
		c.IsLinkStalled = func(int32) bool { return isStalled && c.NodeID == 3 }
	})
	leader := c.nodes[1]
	expectISR := func(want ...int32) {
		t.Helper()
		if c.run(2 * time.Second); !slices.Equal(leader.partition().ISR(), want) {
			t.Fatalf("the ISR is %v, want %v", leader.partition().ISR(), want)
		}
	}
	shrink := func() {
		c.change(0, 1, 2)
		c.publish(1)
	}
	expectISR(1, 2, 3)
	shrink()
	expectISR(1, 2)
	leader.partition().minISR = 3
	leader.partition().onISRChanged()
	expectISR(1, 2, 3)
	leader.partition().minISR = 2
	shrink()
	expectISR(1, 2)
	isStalled = false
	expectISR(1, 2, 3)
}

func TestALeaderThatMissesItsMovesServesOnlyWhatItHasKept(t *testing.T) {
	c := newCluster(t, 3, nil)
	leader, kept := c.nodes[1], &handover.Kept{}
	p := leader.partition()
	p.minISR = 3
	kept.Add(p.TopicID(), p.ID().Index+1)
	leader.m.SetKept(kept)
	if err := p.serving(noEpoch); err != kerr.NotLeaderForPartition {
		t.Errorf("got %v, want NOT_LEADER_OR_FOLLOWER", err)
	}
	p.minISR = 2
	kept.Add(p.TopicID(), p.ID().Index)
	c.mustProduce(leader, 1, "a")
}

func TestFollowerOnASlowLinkGetsMoreTime(t *testing.T) {
	c := newCluster(t, 2, withSilence)
	leader, follower := c.nodes[1], c.nodes[2]
	c.net.SetBandwidth("n1", "n2", 10_000)
	leader.produce(1, strings.Repeat("x", 40_000)) // a response takes 4 s
	c.until("the follower has the record", func() bool { return follower.leo() == 1 })
	if follower.m.StalledFetches() == 0 {
		t.Error("no fetch timed out")
	}
	c.run(20 * time.Second)
	c.net.LoseConnections("n1", "n2")
	r := leader.produce(-1, "a")
	if c.run(1700 * time.Millisecond); !r.done {
		t.Error("after many prompt responses the follower still has the patience of the slow one")
	}
}
