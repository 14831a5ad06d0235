package api_test

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
)

func TestPollsBeyondTheirShareAreNoBusyLoop(t *testing.T) {
	c := startWithMemory(t, env.Memory{WaitingPolls: 1})
	x := c.client()
	id := x.topic("t", 1)
	x.produce(9, 1, "t", id, plain("x"))
	responsesInASecond := func(offset int64) int {
		req := fetchRequest(13, "t", id, 0, offset)
		req.MinBytes, req.MaxWaitMillis = 1, 500
		x, sent := c.client(), 0
		for end := c.world.Now().Add(time.Second); c.world.Now() < end; {
			if len(x.frames) == sent {
				x.send(req)
				sent++
			}
			c.wait(10 * time.Millisecond)
		}
		return len(x.frames)
	}
	// Ten pauses fit into a second, and simnet lets a frame pass in some of them.
	if n := responsesInASecond(1); n < 5 || n > 20 {
		t.Errorf("%d responses without records", n)
	}
	if n := responsesInASecond(0); n < 30 {
		t.Errorf("only %d responses with records", n)
	}
}

func TestFollowerConnectsWhenClientsHaveAllConnections(t *testing.T) {
	c := start(t, 3)
	c.client().topic("t", 1) // the brokers are registered
	c.most, c.hasBudget = 128, true
	if err := c.restart(1); err != nil {
		t.Fatal(err)
	}
	c.wait(20 * time.Second)
	var clients []*client
	for range 2 * c.most {
		x := c.client()
		x.sendBytes(apiVersionsFrom("app"))
		clients = append(clients, x)
		c.wait(10 * time.Millisecond)
	}
	follower := c.client()
	follower.sendBytes(apiVersionsFrom("node-2"))
	c.wait(5 * time.Second)
	if len(follower.frames) != 1 || follower.closed != nil {
		t.Errorf("the follower got %d responses; closed: %v", len(follower.frames), follower.closed)
	}
	open := 0
	for _, x := range clients {
		if x.closed == nil {
			open++
		}
	}
	if open < c.most/2 || open > c.most/8*7 || !clients[0].isServed() {
		t.Errorf("%d clients are connected; the first is closed: %v", open, clients[0].closed)
	}
}
