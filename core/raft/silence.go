package raft

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// The fetch timeout detects a leader that has gone silent, as in Apache Kafka. With Config.Silence
// the steps after that timeout wait for no further one:
//
//   - The voters' fetches run in step, so their timeouts expire together. They stand in turn, as
//     after a refused connection, and rarely split the vote.
//   - An observer asks all voters who leads, and does not return to a long wait at the old leader.
//   - The successor tells its controller since when the old leader has been silent.

// beginSilentVacancy delays the pre-vote of a follower whose fetch timeout has expired until its
// turn, and reports whether it did.
func (n *Node) beginSilentVacancy(s *follower) bool {
	now := n.env.Loop.Now()
	// A leader that resigns also makes the timer run, but earlier.
	if n.cfg.Silence == 0 || !s.fetched || now.Sub(s.heardAt) < n.cfg.FetchTimeout || !n.mayStand() {
		return false
	}
	s.fetched = false // from now on it grants pre-votes
	n.vacancy = &vacancy{
		leader: n.election.leader, epoch: n.election.epoch,
		since: now, timeoutAt: now.Add(eagerFor), heardAt: s.heardAt,
	}
	n.arm(n.turnToStand())
	return true
}

// SilentPredecessor returns the last leader that this node followed and when it last responded, if
// it went silent and this node leads for the first time since.
func (n *Node) SilentPredecessor() (id int32, heard scheduler.Instant, ok bool) {
	v := n.vacancy
	if leader, _ := n.feed.visibleLeader(); leader != n.cfg.NodeID || v == nil || v.addr != "" ||
		v.isPassedOn || n.env.Loop.Now().Sub(v.since) > refusalCounts {
		return none, 0, false
	}
	v.isPassedOn = true
	return v.leader, v.heardAt, true
}

// beginSearch takes the failure of a fetch. The search lasts long enough for a split vote. It
// begins at the leader, because a firewall may only have forgotten the connection.
func (f *fetcher) beginSearch(err error) {
	n := f.n
	if err != wire.ErrTimeout || !n.isFollower() || f.astray || n.cfg.Silence == 0 {
		return
	}
	f.searchUntil = n.env.Loop.Now().Add(2 * n.cfg.Silence)
	known := n.acquaintances()
	isLeader := func(v Voter) bool { return v.ID == n.election.leader }
	if at := slices.IndexFunc(known, isLeader); at >= 0 {
		f.next = at + len(known) - 1
	}
}

// isSearching reports whether the next fetch only asks who leads.
func (f *fetcher) isSearching() bool {
	return f.n.env.Loop.Now() < f.searchUntil && (f.astray || !f.n.isFollower())
}

// isImpatient reports whether the next fetch goes to any voter, and gets a short timeout.
func (f *fetcher) isImpatient() bool { return f.astray && f.n.isFollower() || f.isSearching() }

// onSend runs before a fetch leaves.
func (f *fetcher) onSend(req *kmsg.FetchRequest) {
	switch {
	case f.isImpatient():
		req.MaxWaitMillis = 0 // it may reach a live leader, which must respond in time
	case f.n.isFollower() && f.failures == 0 && req.ReplicaID == f.n.cfg.NodeID:
		f.sentAt = f.n.env.Loop.Now()
	}
}

// LastFetch returns when this node last sent a fetch that tells the leader that it is alive.
func (n *Node) LastFetch() scheduler.Instant { return n.fetcher.sentAt }
