package api_test

import (
	"testing"
	"time"
)

// startCrowded starts a node that can carry a few connections.
func startCrowded(t *testing.T) *cluster {
	c := start(t, 1)
	c.most = 16
	if err := c.restart(1); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSilentConnectionsKeepNobodyOut(t *testing.T) {
	c := startCrowded(t)
	used := c.client()
	if !used.isServed() {
		t.Fatal("the first is not served")
	}
	for range 40 {
		c.client()
	}
	c.wait(100 * time.Millisecond)
	late := c.client()
	late.send(metadataRequest(12))
	c.until("who asks is served", func() bool { return len(late.frames) > 0 })
	if !used.isServed() {
		t.Error("a connection that was used made place for one that is silent")
	}
}

func TestIdleConnectionsMakePlaceInTheEnd(t *testing.T) {
	c := startCrowded(t)
	var all []*client
	for {
		x := c.client()
		if !x.isServed() {
			break
		}
		if all = append(all, x); len(all) > c.most {
			t.Fatal("there is no limit")
		}
	}
	c.wait(30 * time.Second)
	for i, x := range all {
		if x.closed != nil {
			t.Fatalf("connection %d is closed so soon", i+1)
		}
	}
	if !all[0].isServed() {
		t.Fatal("the first is not served any more")
	}
	c.until("the second makes place", func() bool { return all[1].closed != nil })
	c.wait(100 * time.Millisecond)
	if all[0].closed != nil || all[2].closed != nil {
		t.Error("more are closed than wait")
	}
}

func TestConnectionsThatWaitOnTwoListenersCostNoMoreOverTime(t *testing.T) {
	c := startCrowded(t)
	for _, dial := range []func() *client{c.client, c.controllerClient} {
		for open := 0; dial().isServed(); open++ {
			if open > c.most {
				t.Fatal("there is no limit")
			}
		}
	}
	eventsIn := func(d time.Duration) uint64 {
		before := c.world.Stats()
		c.wait(d)
		return c.world.Stats() - before
	}
	if first, next := eventsIn(6*time.Second), eventsIn(6*time.Second); next > 2*first {
		t.Errorf("%d events in six seconds, and %d in the next six", first, next)
	}
}
