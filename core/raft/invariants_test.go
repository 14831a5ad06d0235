package raft

import (
	"math"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

// elected returns the leader and a follower of three voters that have caught up.
func elected(t *testing.T) (leader, follower *Node) {
	c := newCluster(t, 1, 3, 0)
	l := c.awaitLeader()
	c.awaitCaughtUp()
	return l.raft, c.machines[(l.m.id+1)%3].proc.raft
}

// The key of each case is a part of the text of the assertion that must fire.
func TestCorruptStateBreaksAnInvariant(t *testing.T) {
	lead := func(n *Node) *leader { return n.state.(*leader) }
	stand := func(n *Node) *candidate {
		n.election = electionState{epoch: 99, leader: none, voted: n.cfg.NodeID}
		s := &candidate{n: n, ballot: newBallot(n, false)}
		n.state = s
		return s
	}
	for want, corrupt := range map[string]func(l, f *Node){
		"a leader starts a pre-vote":  func(l, _ *Node) { l.becomeProspective() },
		"without winning a pre-vote":  func(_, f *Node) { f.becomeCandidate() },
		"without winning an election": func(_, f *Node) { stand(f); f.becomeLeader(nil) },
		"resigns without leading":     func(_, f *Node) { f.become(f.newResigned(nil)) },
		"starts below the high watermark": func(l, f *Node) {
			stand(f).ballot.record(l.cfg.NodeID, true)
			f.hw += 100
			f.becomeLeader(nil)
		},

		"an unattached node is":    func(l, _ *Node) { l.becomeUnattached(l.election.epoch) },
		"no other node to follow":  func(_, f *Node) { f.election.leader = none },
		"has not voted for itself": func(_, f *Node) { stand(f); f.election.voted = none },
		"a candidate knows":        func(l, f *Node) { stand(f); f.election.leader = l.cfg.NodeID },
		"is not elected":           func(l, _ *Node) { l.enterEpoch(99, none) },
		"announces more":           func(l, _ *Node) { lead(l).hw++ },
		"before its epoch's":       func(l, _ *Node) { lead(l).epochStart = lead(l).hw },
		"counts other voters":      func(l, _ *Node) { lead(l).voters = lead(l).voters[1:] },
		"has left its epoch":       func(l, _ *Node) { l.becomeResigned(); l.enterEpoch(99, none) },
		"are not committed":        func(_, f *Node) { f.feed.next = f.hw + 1 },

		"the epoch goes back": func(_, f *Node) { f.election.epoch-- },
		"the vote changes":    func(_, f *Node) { f.durable.voted, f.election.voted = 7, 8 },
		"the leader changes":  func(_, f *Node) { f.election.leader = 7 },
		"that has a leader":   func(_, f *Node) { f.castVote(voterKey{id: 7}) },
		"is no voter":         func(_, f *Node) { stand(f).ballot.record(7, true) },
		"a closed ballot":     func(_, f *Node) { s := stand(f); s.leave(); s.ballot.record(0, true) },

		"does not lead appends":   func(_, f *Node) { _, _ = f.appendBatch(nil) },
		"epoch is durable":        func(l, _ *Node) { l.durable.epoch--; _, _ = l.appendBatch(nil) },
		"does not follow appends": func(l, _ *Node) { l.fetcher.append(nil, 0, nil) },
		"not follow truncates":    func(l, _ *Node) { l.fetcher.truncate(l.hw) },
		"promises unsynced":       func(_, f *Node) { f.synced = 0; f.fetcher.send("") },
		"has no request":          func(l, _ *Node) { l.fetcher.onAnswer(l.fetcher.generation, reply{}, nil) },
		"two truncations":         func(_, f *Node) { f.fetcher.truncating = true; f.fetcher.truncate(f.hw) },
		"during a truncation": func(_, f *Node) {
			f.fetcher.inflight, f.fetcher.truncating = true, true
			f.fetcher.onAnswer(f.fetcher.generation, reply{}, nil)
		},
		"two voter changes": func(l, _ *Node) {
			lead(l).beginChange(voterKey{}, nil)
			lead(l).beginChange(voterKey{}, nil)
		},
	} {
		t.Run(want, func(t *testing.T) {
			l, f := elected(t)
			defer func() {
				x := recover()
				if v, _ := x.(invariant.Violation); !strings.Contains(v.Text, want) {
					t.Errorf("got panic %v", x)
				}
			}()
			corrupt(l, f)
			l.settle()
			f.settle()
		})
	}
}

// A peer may send any epoch, so the overflow of the next one must not stop the node.
func TestEpochAfterTheLargestBreaksNoInvariant(t *testing.T) {
	_, f := elected(t)
	f.durable.epoch, f.election.epoch = math.MaxInt32, math.MaxInt32
	f.step(func() { f.becomeUnattached(f.election.epoch + 1) })
	if f.State() != "unattached" {
		t.Errorf("the node is %s", f.State())
	}
}

func TestAssertionsThatHoldAllocateNothing(t *testing.T) {
	l, f := elected(t)
	allocations := testing.AllocsPerRun(10, func() {
		l.checkState()
		f.checkState()
		f.checkElection(f.election)
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}
