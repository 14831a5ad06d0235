package raft

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/wire"
)

func TestFetchWithAShortTimeoutDoesNotWaitAtTheLeader(t *testing.T) {
	const silence = time.Second
	c := newCluster(t, 1, 1, 1)
	c.awaitCaughtUp()
	n := c.machines[1].proc.raft
	n.cfg.Silence = silence
	f := &n.fetcher
	expect := func(when string, wait time.Duration, showsLife bool) {
		t.Helper()
		f.sentAt = 0
		req := n.fetchRequest().(*kmsg.FetchRequest)
		f.onSend(req)
		got := time.Duration(req.MaxWaitMillis) * time.Millisecond
		if got != wait || (n.LastFetch() == c.world.Now()) != showsLife {
			t.Errorf("%s: the fetch waits %v, want %v; last fetch at %v", when, got, wait, n.LastFetch())
		}
	}
	expect("while the leader responds", n.cfg.FetchMaxWait, true)
	f.beginSearch(wire.ErrTimeout)
	f.astray, f.failures = true, 1
	expect("after a timeout", 0, false)
	f.searchUntil = c.world.Now()
	expect("to any voter, after the search", 0, false)
	f.astray = false
	expect("to the leader, after the search", n.cfg.FetchMaxWait, false)
}
