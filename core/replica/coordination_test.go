package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
)

func coordinated(cfg *Config) { cfg.Coordination = true }

func (n *testNode) beginRound() (round int64) {
	n.loop.Post(func() { round = n.partition().BeginRound() })
	n.c.until("the round begins", func() bool { return round > 0 })
	return round
}

func TestRoundEndsWithoutWaitingForAFetchToExpire(t *testing.T) {
	c := newCluster(t, 3, coordinated)
	a := c.nodes[1]
	c.run(time.Second)
	round := a.beginRound()
	if a.partition().HasLedThrough(round) {
		t.Error("the round has ended before a follower heard of it")
	}
	if c.run(20 * time.Millisecond); !a.partition().HasLedThrough(round) {
		t.Error("the round has not ended")
	}
}

func TestDeposedLeaderEndsNoRound(t *testing.T) {
	c := newCluster(t, 3, coordinated)
	a := c.nodes[1]
	c.run(time.Second)
	c.change(2)
	c.publish(2)
	c.until("B leads", c.nodes[2].partition().IsLeader)
	round := a.beginRound()
	if c.run(5 * time.Second); a.partition().HasLedThrough(round) {
		t.Error("A believes that it still leads")
	}
}

func TestRoundLeavesOutAFollowerWithKafkasRules(t *testing.T) {
	c := newCluster(t, 3, func(cfg *Config) { cfg.Coordination = cfg.NodeID != 3 })
	c.run(time.Second)
	round := c.nodes[1].beginRound()
	if c.run(20 * time.Millisecond); !c.nodes[1].partition().HasLedThrough(round) {
		t.Error("the round waits for C")
	}
}

func TestFollowerOfALeaderWithKafkasRulesKeepsNoTombstones(t *testing.T) {
	for _, leaderCoordinates := range []bool{true, false} {
		c := newCluster(t, 2, func(cfg *Config) {
			cfg.Coordination = cfg.NodeID == 2 || leaderCoordinates
		})
		c.run(2 * time.Second)
		if got := c.nodes[2].partition().Log().RemovableBelow(); (got == 0) != leaderCoordinates {
			t.Errorf("the leader coordinates: %t; removable below %d", leaderCoordinates, got)
		}
	}
}

func TestLoadingCoordinatorHoldsRemovals(t *testing.T) {
	c := newCluster(t, 1, coordinated)
	c.run(time.Second)
	p := c.nodes[1].partition()
	p.log.SetRemovable(-1) // as if the cleaner had advanced
	p.HoldRemovals(true)
	if p.raiseRemovable(); p.log.Removable() != -1 {
		t.Errorf("tombstones below %d may go during the load", p.log.Removable())
	}
	if p.HoldRemovals(false); p.log.Removable() != p.log.CleanedUpTo() {
		t.Errorf("only tombstones below %d may go after the load", p.log.Removable())
	}
}

func TestFollowerThatIsAwayCountsAsNotCompacted(t *testing.T) {
	for _, c := range []struct {
		f      follower
		isPast bool
	}{
		{follower{}, false},
		{follower{hasReported: true, report: wire.Coordination{IsSet: true, Cleaned: 5}}, false},
		{follower{hasReported: true, report: wire.Coordination{IsSet: true, Cleaned: 6}}, true},
		{follower{hasReported: true}, true},
	} {
		if isPast := c.f.cleanedUpTo() > 5; isPast != c.isPast {
			t.Errorf("%+v is past offset 5: %t", c.f.report, isPast)
		}
	}
}

func TestReplicaThatNoLeaderWaitedForCopiesTheLogAgain(t *testing.T) {
	c := newCluster(t, 3, coordinated)
	a, old := c.nodes[1], c.nodes[3]
	c.mustProduce(a, -1, "m1")
	c.run(time.Second)
	old.kill(false)
	c.change(0, 1, 2)
	c.publish(1, 2)
	c.mustProduce(a, -1, "m2", "m3")
	a.partition().Log().SetRemovable(3) // as if C had been reassigned away and back
	old.start()
	c.publish(1, 2, 3)
	c.until("C has the log", func() bool { return old.m != nil && old.count(event.Appended) == 2 })
	if old.count(event.Truncated) != 1 {
		t.Errorf("C has truncated its log %d times", old.count(event.Truncated))
	}
}

func TestSilentFollowerLeavesTheISROfAnIdlePartitionThatAwaitsARound(t *testing.T) {
	c := newCluster(t, 3, coordinated)
	a := c.nodes[1]
	c.run(time.Second)
	c.nodes[3].kill(false)
	round := a.beginRound()
	c.until("the round ends", func() bool { return a.partition().HasLedThrough(round) })
}

// A follower repeats its request with each fetch, and a derivation may read most of a segment.
func TestLeaderDerivesOneProducerSnapshotAtATime(t *testing.T) {
	c := newCluster(t, 1, coordinated)
	n := c.nodes[1]
	c.mustProduce(n, -1, "a")
	c.mustProduce(n, -1, "b")
	p := n.partition()
	derive := func(offsets ...int64) int64 {
		n.loop.Post(func() {
			for _, offset := range offsets {
				p.deriveProducers(offset)
			}
		})
		c.run(time.Second)
		return p.lead.producers.offset
	}
	if got := derive(1, 2); got != 1 {
		t.Errorf("a request during a derivation has begun another: the snapshot is at %d", got)
	}
	if got := derive(2); got != 2 {
		t.Errorf("a later request gets no snapshot: it is at %d", got)
	}
}
