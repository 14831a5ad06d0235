package raft

import "github.com/lockstep/lockstep/core/invariant"

// The assertions of this package check what a node decides. They do not check what a peer or a disk
// reports: after lost disks or a forced recovery, two nodes may claim one epoch, and a leader may
// lack committed records. See diverged.go.

// assert stops the node unless ok. The text is a constant, so a call allocates nothing.
func (n *Node) assert(ok bool, broken string) {
	if !ok {
		e := n.election
		invariant.Check(false, "raft: %s (%s in epoch %d, leader %d, vote %d, high watermark %d)",
			broken, n.stateName(), e.epoch, e.leader, e.voted, n.hw)
	}
}

// checkTransition runs before the node enters a state. Any state may become a follower or
// unattached; checkState has their rules.
func (n *Node) checkTransition(to state) {
	leads := n.isLeader()
	switch to := to.(type) {
	case *prospective:
		n.assert(!leads, "a leader starts a pre-vote")
	case *candidate:
		from, ok := n.state.(*prospective)
		n.assert(ok && from.ballot.won(), "a node becomes a candidate without winning a pre-vote")
	case *leader:
		from, ok := n.state.(*candidate)
		n.assert(ok && from.ballot.won(), "a node becomes the leader without winning an election")
		n.assert(to.epochStart >= n.hw, "a leader's epoch starts below the high watermark")
	case *resigned:
		n.assert(leads || n.state == nil, "a node resigns without leading")
	}
}

// checkState runs at the end of each step. It compares the state with the election state.
func (n *Node) checkState() {
	e, self := n.election, n.cfg.NodeID
	switch s := n.state.(type) {
	case *unattached:
		n.assert(e.leader != self, "an unattached node is the leader of its epoch")
	case *follower:
		n.assert(e.leader != none && e.leader != self, "a follower has no other node to follow")
	case *candidate:
		n.assert(e.voted == self, "a candidate has not voted for itself")
		n.assert(e.leader == none, "a candidate knows the leader of its epoch")
	case *leader:
		n.assert(e.leader == self && e.voted == self, "a leader is not elected in its epoch")
		n.assert(s.hw <= n.hw, "the leader announces more than it has committed")
		n.assert(s.hw < 0 || s.hw > s.epochStart, "the leader commits before its epoch's record")
		n.assert(len(s.voters) == len(n.voters), "the leader counts other voters than its log has")
	case *resigned:
		n.assert(e.leader == self, "a resigned leader has left its epoch")
	}
	n.assert(n.feed.next <= n.hw, "the listener has records that are not committed")
}

// checkElection runs before an election state replaces the durable one. A node keeps the promises
// of an epoch until it enters a later one.
func (n *Node) checkElection(e electionState) {
	was := n.durable
	if e.epoch != was.epoch {
		// A peer may send the largest epoch, and then the next one overflows.
		n.assert(e.epoch > was.epoch || e.epoch < 0, "the epoch goes back")
		return
	}
	n.assert(was.voted == none || e.voted == was.voted, "the vote changes within an epoch")
	n.assert(was.leader == none || e.leader == was.leader, "the leader changes within an epoch")
}

// checkDurable runs before the messages of a step leave the node.
func (n *Node) checkDurable() {
	e, d := n.election, n.durable
	n.assert(e.epoch == d.epoch && e.voted == d.voted && e.leader == d.leader,
		"a message leaves before the election state is durable")
}

// checkVote runs before the node grants a vote or a pre-vote to a log with that end.
func (n *Node) checkVote(candidate SnapshotID) {
	own := max(0, n.epochBefore(n.synced))
	isAhead := candidate.Epoch > own || candidate.Epoch == own && candidate.EndOffset >= n.synced
	n.assert(isAhead || n.env.Rules.Vote != nil, "a node votes for a log that is behind its own")
}

// checkCommit runs before the leader commits the records below hw.
func (s *leader) checkCommit(hw int64) {
	n, copies := s.n, 0
	for _, r := range s.voters {
		end := r.end
		if r.id == n.cfg.NodeID {
			end = n.synced
		}
		if end >= hw {
			copies++
		}
	}
	n.assert(2*copies > len(s.voters), "the leader commits what no majority has synced")
	n.assert(n.epochBefore(hw) == n.election.epoch || n.election.epoch < 0,
		"the leader commits by a record of another epoch")
}

func (n *Node) isLeader() bool {
	_, ok := n.state.(*leader)
	return ok
}

func (n *Node) isFollower() bool {
	_, ok := n.state.(*follower)
	return ok
}
