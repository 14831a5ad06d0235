package quorum

import (
	"encoding/json"

	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I10, durable votes: a voter answers when its vote is synced, so that it never votes twice in an
// epoch. Therefore, when a node becomes leader, a majority of the voters have on their disks,
// whatever a power loss takes, that they voted for it, or that they are in a newer epoch.

// quorumState is what matters of Kafka's quorum-state file.
type quorumState struct {
	LeaderID    int32 `json:"leaderId"`
	LeaderEpoch int32 `json:"leaderEpoch"`
	VotedID     int32 `json:"votedId"`
}

// ballot is a vote that a voter has fsynced.
type ballot struct{ voter, candidate, epoch int32 }

// checkVotes judges the votes for a new leader of the quorum.
func (c *Checker) checkVotes(r *logmodel.Replica, epoch int32) {
	voters := c.VotersOf(r.Node)
	votes, n := 0, len(voters)
	for _, id := range voters {
		if b := (ballot{id, r.Node.ID, epoch}); c.hasVoted(id, r, epoch) ||
			c.ledger.WaivesFor(judge.I10, judge.VoterDiskLost, c.tookVote(b)) {
			votes++
		}
	}
	if check := c.ledger.Compare(judge.I10); 2*votes <= n && n > 0 {
		check.Fail("P4", c.Did(r.Node.ID, "became leader"),
			"node %d leads the quorum in epoch %d, but only %d of %d voters have fsynced their "+
				"votes",
			r.Node.ID, epoch, votes, n)
	}
}

// tookVote returns a harm that may have taken a vote from the voter's disk, or nil.
func (c *Checker) tookVote(b ballot) *harm.Harm {
	at, wasCast := c.ballots[b]
	if !wasCast {
		return nil
	}
	return c.Harms.Covering(harm.HidesFiles, harm.Dir(b.voter, c.Metadata.Dir), at)
}

// hasVoted reports whether a voter will not vote for anybody else in an epoch.
func (c *Checker) hasVoted(id int32, leader *logmodel.Replica, epoch int32) bool {
	q := quorumState{LeaderEpoch: none}
	b := c.Inspector.Durable(id, c.Metadata.TopicID, c.Metadata.Dir+"quorum-state")
	if json.Unmarshal(b, &q) != nil {
		return false
	}
	return q.LeaderEpoch > epoch ||
		q.LeaderEpoch == epoch && (q.VotedID == leader.Node.ID || q.LeaderID == leader.Node.ID)
}
