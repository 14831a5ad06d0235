package raft

import "github.com/lockstep/lockstep/scheduler"

// follower fetches from the leader of the epoch. A voter that hears nothing from it for a fetch
// timeout asks for an election.
type follower struct {
	n       *Node
	fetched bool // from this leader, since the last timeout or vacancy
	// wasCutOff: a connection to the leader has failed since it was last heard; see vacancy.go.
	wasCutOff bool
	heardAt   scheduler.Instant // the leader's last response, if fetched
}

func (s *follower) name() string { return "follower" }
func (s *follower) leave()       {}

func (n *Node) newFollower() *follower {
	n.armToStand(n.cfg.FetchTimeout)
	return &follower{n: n}
}

// becomeFollower follows the leader of the current or a newer epoch.
func (n *Node) becomeFollower(epoch, leader int32) {
	n.enterEpoch(epoch, leader)
	n.become(n.newFollower())
}

// canGrantVote rejects a pre-vote while the leader is heard (KIP-996). An observer stays a follower
// after the fetch timeout, and the candidate's longer log may have made it a voter.
func (s *follower) canGrantVote(_ voterKey, upToDate, preVote bool) bool {
	hasTimedOut := !s.n.mayStand() && s.n.env.Loop.Now().Sub(s.heardAt) >= s.n.cfg.FetchTimeout
	return preVote && (!s.fetched || hasTimedOut) && upToDate
}

func (s *follower) onTimeout() {
	if !s.n.beginSilentVacancy(s) {
		s.fetched = false // a voter on probation stays a follower, and must grant pre-votes
		s.n.stand()
	}
}

// onHeard notes an answer of the leader.
func (s *follower) onHeard() {
	s.fetched, s.wasCutOff, s.n.vacancy = true, false, nil
	s.heardAt, s.n.fetcher.searchUntil = s.n.env.Loop.Now(), 0
	if s.n.mayStand() {
		s.n.arm(s.n.cfg.FetchTimeout)
	}
}
