package raft

import "slices"

// afterVoterChange adapts a node's election state when an operator has edited the static voters.
// old are the voters in its quorum-state; nil if the file names none.
//
// A former observer begins on probation. Counter-example without it: two brokers become voters next
// to voter 1, which is down. They elect each other and lack 1's last commits.
//
// A voter that is left without a majority of the old ones skips epochs, as the removed voters may
// have led the next ones.
func afterVoterChange(e electionState, old []int32, cfg Config) electionState {
	if len(old) == 0 || !cfg.CanBecomeVoter || findVoter(cfg.Voters, cfg.NodeID) == nil {
		return e
	}
	isRemoved := func(id int32) bool { return findVoter(cfg.Voters, id) == nil }
	switch kept := slices.DeleteFunc(slices.Clone(old), isRemoved); {
	case len(kept) == 0: // the directory serves another quorum now, and no old voter can be asked
	case !slices.Contains(old, cfg.NodeID):
		e.memory = joining
	case len(kept) < majority(len(old)):
		e = electionState{epoch: e.epoch + forgottenEpochs, leader: none, voted: none, memory: e.memory}
	}
	return e
}
