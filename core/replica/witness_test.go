package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/internal/barrier"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// witnessed is a cluster whose controller holds the requests for barriers until the test responds.
type witnessed struct {
	*cluster
	leader   *testNode
	requests []func(*kmsg.AlterPartitionResponse, error)
}

func newWitnessed(t *testing.T) *witnessed {
	c := &witnessed{cluster: newCluster(t, 3, coordinated)}
	c.leader = c.nodes[1]
	c.alter = func(
		_ *testNode, req *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error),
	) {
		if barrier.IsRequested(req) {
			c.requests = append(c.requests, done)
		}
	}
	c.run(time.Second)
	return c
}

// seek begins a round for a response that waits a second.
func (c *witnessed) seek() (round int64) {
	c.leader.loop.Post(func() {
		round = c.leader.partition().BeginRound()
		c.leader.partition().SeekWitness(c.world.Now().Add(time.Second))
	})
	c.until("the round begins", func() bool { return round > 0 })
	return round
}

// respond commits a record and responds to the last request. No broker has applied the record.
func (c *witnessed) respond() {
	c.image.SetOffset(c.image.Offset()+1, 1)
	resp, done := kmsg.NewPtrAlterPartitionResponse(), c.requests[len(c.requests)-1]
	barrier.SetOffset(resp, c.image.Offset())
	c.leader.loop.Post(func() { done(resp, nil) })
	c.run(time.Millisecond)
}

func (c *witnessed) isConfirmed(round int64) bool {
	c.run(time.Millisecond)
	return c.leader.partition().IsConfirmed(round)
}

func TestHealthyFollowersSpareTheController(t *testing.T) {
	c := newWitnessed(t)
	for range 1000 {
		c.seek()
		c.run(500 * time.Microsecond)
	}
	if c.run(time.Second); len(c.requests) > 0 {
		t.Errorf("the leader has requested %d barriers", len(c.requests))
	}
}

func TestBarrierConfirmsTheRoundsBeforeItsRequestOnceItIsApplied(t *testing.T) {
	c := newWitnessed(t)
	c.nodes[3].kill(false)
	before := c.seek()
	c.run(2*witnessPause + time.Millisecond)
	after := c.seek()
	if c.run(2 * witnessPause); len(c.requests) != 1 {
		t.Fatalf("%d barriers are under way", len(c.requests))
	}
	if c.respond(); c.isConfirmed(before) {
		t.Error("the round is confirmed by metadata that the leader has not applied")
	}
	if c.publish(1); !c.isConfirmed(before) || c.isConfirmed(after) {
		t.Errorf("confirmed: %t and %t", c.isConfirmed(before), c.isConfirmed(after))
	}
	c.run(witnessPause)
	c.respond()
	if c.publish(1); !c.isConfirmed(after) || c.leader.partition().HasLedThrough(after) {
		t.Error("the second barrier, and only that, must confirm the second round")
	}
}

func TestBarrierConfirmsNoRoundOfAnEarlierLeaderEpoch(t *testing.T) {
	c := newWitnessed(t)
	c.nodes[3].kill(false)
	round := c.seek()
	c.run(3 * witnessPause)
	c.change(2)
	c.change(1)
	c.respond()
	if c.publish(1); c.isConfirmed(round) {
		t.Error("the round is confirmed, though B has led since")
	}
}

func TestLeaderBelowMinISRRequestsABarrierAtOnce(t *testing.T) {
	c := newWitnessed(t)
	c.change(0, 1)
	c.publish(1)
	c.seek()
	if c.run(time.Millisecond); len(c.requests) != 1 {
		t.Errorf("the leader has requested %d barriers", len(c.requests))
	}
}

func TestControllerWithoutBarriersIsNoWitnessAndIsLeftAlone(t *testing.T) {
	c, requests := newWitnessed(t), 0
	c.alter = func(
		n *testNode, _ *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error),
	) {
		requests++
		n.loop.Post(func() { done(kmsg.NewPtrAlterPartitionResponse(), nil) })
	}
	c.nodes[3].kill(false)
	round := c.seek()
	c.run(5 * time.Second)
	if c.isConfirmed(round) || requests == 0 || requests > int(time.Second/witnessPause) {
		t.Errorf("confirmed: %t, after %d requests", c.isConfirmed(round), requests)
	}
}
