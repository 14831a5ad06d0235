package replica

import (
	"strings"
	"testing"
	"time"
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
	if patience := follower.m.fetchers[0].stall.patience; patience != 1500*time.Millisecond {
		t.Errorf("after many prompt responses the follower still waits for %s", patience)
	}
}
