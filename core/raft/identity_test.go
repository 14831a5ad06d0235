package raft

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// withCopy returns a quorum of three, its leader, one follower, and a stopped copy of that follower
// with another port. The other follower is stopped. The copy's log is empty: it catches up.
func withCopy(t *testing.T, isDynamic bool) (c *cluster, leader *proc, original, twin *machine) {
	if c = newCluster(t, 21, 3, 0); isDynamic {
		c = newDynamicCluster(t, 21, 3, 0, false)
	}
	c.awaitCaughtUp()
	c.run(time.Second)
	leader = c.leader()
	original = c.machines[(leader.m.id+1)%3]
	c.machines[(leader.m.id+2)%3].stop(false)
	c.addMachine(21, 3)
	twin = c.machines[3]
	twin.id, twin.moved, twin.store = original.id, 1, original.store
	return c, leader, original, twin
}

// startCopy starts a copy that advertises its own address, or none.
func startCopy(original, twin *machine, advertises bool) {
	cfg := twin.c.leader().raft.cfg
	cfg.NodeID, cfg.Endpoints = original.id, nil
	if twin.c.dynamic {
		cfg.DirectoryID = original.dir()
	}
	if advertises {
		cfg.Endpoints = twin.endpoints()
	}
	twin.startWith(cfg)
}

func (c *cluster) hasTraced(text string) bool {
	return slices.ContainsFunc(c.trace, func(s string) bool { return strings.Contains(s, text) })
}

func TestFetchesOfACopyCommitNothing(t *testing.T) {
	for _, x := range []struct {
		name                            string
		isDynamic, advertises, overlaps bool
	}{
		{name: "static", overlaps: true},
		{name: "static, after the original has stopped", advertises: true},
		{name: "dynamic, with the original's address", isDynamic: true, overlaps: true},
		{name: "dynamic, with its own address", isDynamic: true, advertises: true, overlaps: true},
	} {
		t.Run(x.name, func(t *testing.T) {
			c, leader, original, twin := withCopy(t, x.isDynamic)
			if !x.overlaps {
				original.stop(false)
			}
			c.cut[[2]int32{original.id, original.id}] = true // the copy's probe finds no original
			startCopy(original, twin, x.advertises)
			if x.overlaps {
				c.run(5 * time.Second) // the copy has asked to update the voter's address by now
				original.stop(false)
			}
			c.run(100 * time.Millisecond)
			committed := leader.raft.hw
			c.append()
			c.run(time.Second)
			if !leader.raft.isLeader() || twin.proc.raft.synced <= committed {
				c.fail("the copy has not fetched the record")
			}
			c.await("resignation", func() bool { return !leader.raft.isLeader() })
			if leader.raft.hw != committed {
				c.fail("the copy has committed from %d to %d", committed, leader.raft.hw)
			}
			if _, port := leader.raft.voter(original.id).Endpoint(); int(port) != original.port() {
				c.fail("the copy has moved the voter to port %d", port)
			}
			if !c.hasTraced("does not count as voter") {
				c.fail("the leader has not warned")
			}
		})
	}
}

func TestCopyStopsIfTheOriginalResponds(t *testing.T) {
	c, _, original, twin := withCopy(t, false)
	startCopy(original, twin, true)
	c.run(100 * time.Millisecond)
	if !errors.Is(twin.refused, ErrDuplicateVoter) {
		c.fail("the copy ends with %v", twin.refused)
	}
}

// commitsSoon appends a record, which must be committed long before a fetch has waited its time.
func (c *cluster) commitsSoon(leader *proc) {
	committed := leader.raft.hw
	c.append()
	if c.run(100 * time.Millisecond); leader.raft.hw <= committed {
		c.fail("the voter does not count")
	}
}

// The voter restarts behind a NAT: its probe reaches itself.
func TestRestartedVoterCountsAtOnce(t *testing.T) {
	c, leader, original, twin := withCopy(t, false)
	cfg := original.proc.raft.cfg
	cfg.Endpoints = twin.endpoints()
	original.stop(false)
	original.startWith(cfg)
	c.commitsSoon(leader)
	if c.run(5 * time.Second); original.refused != nil || c.hasTraced("does not count") {
		c.fail("the voter passes for a copy: %v", original.refused)
	}
}

func TestMovedVoterCountsWhenItsOldAddressIsSilent(t *testing.T) {
	c, leader, original, _ := withCopy(t, true)
	original.stop(false)
	original.moved = 2
	original.start(0)
	c.await("new address", func() bool {
		_, port := leader.raft.voter(original.id).Endpoint()
		return int(port) == original.port()
	})
	c.run(100 * time.Millisecond)
	c.commitsSoon(leader)
}

// A process whose tag is empty is to the leader what Apache Kafka or an older release is.
func TestVoterWithoutTheTagCounts(t *testing.T) {
	c, leader, original, _ := withCopy(t, false)
	original.stop(false)
	original.start(3)
	original.proc.raft.process = nil
	c.commitsSoon(leader)
	req := original.proc.raft.fetchRequest().(*kmsg.FetchRequest)
	if got := incarnationOf(&req.Topics[0].Partitions[0].UnknownTags); got != 0 {
		t.Fatalf("the voter has sent incarnation %d", got)
	}
}

func TestLeaderWarnsOfACrashedCopyOnlyOnce(t *testing.T) {
	c, leader, original, twin := withCopy(t, false)
	startCopy(original, twin, false)
	c.await("warning", func() bool { return c.hasTraced("does not count as voter") })
	twin.stop(false)
	c.run(time.Second)
	c.trace = nil
	original.stop(false)
	if c.await("resignation", func() bool { return !leader.raft.isLeader() }); c.hasTraced("does not count") {
		c.fail("the leader still warns of the copy")
	}
}

func TestVoterThatStillFetchesHasNotMoved(t *testing.T) {
	c, p, original, _ := withCopy(t, true)
	s := p.raft.state.(*leader)
	r := s.replica(voterKey{original.id, original.dir()})
	r.claim, r.asking = &claim{incarnation: 7, addr: "copy:9093"}, r.asking+1
	if s.onIdentified(r, r.claim, 0, false); r.incarnation == 7 {
		c.fail("a copy counts because the leader cannot reach the original")
	}
}

func TestFetchOfAVoterOrAnObserverShowsItsProcess(t *testing.T) {
	c := newCluster(t, 21, 3, 1)
	c.awaitCaughtUp()
	for _, m := range c.machines {
		var own [16]byte
		copy(own[:8], m.proc.raft.process)
		other := [16]byte{0: ^own[0]}
		req := m.proc.raft.fetchRequest().(*kmsg.FetchRequest)
		if IsFromOtherProcess(req, own) || !IsFromOtherProcess(req, other) {
			t.Errorf("the fetch of node %d does not identify its process", m.id)
		}
		req.Topics[0].Partitions[0].UnknownTags = kmsg.Tags{}
		if IsFromOtherProcess(req, other) {
			t.Error("a fetch without the tag counts as another process's")
		}
	}
}

func TestLeaderKeepsABoundedNumberOfObservers(t *testing.T) {
	c, p, _, _ := withCopy(t, true)
	s := p.raft.state.(*leader)
	for id := range int32(maxObservers + 10) {
		if r := s.replica(voterKey{id: 100 + id}); r.id != 100+id || len(s.observers) > maxObservers {
			c.fail("the leader has too many observers, or not the new one")
		}
	}
}
