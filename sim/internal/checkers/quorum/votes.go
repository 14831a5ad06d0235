package quorum

import (
	"encoding/json"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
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

// checkVotes judges the votes for a new leader of the quorum.
func (c *Checker) checkVotes(r *logmodel.Replica, epoch int32) {
	voters := c.VotersOf(r.Node)
	votes, n := 0, len(voters)
	for _, id := range voters {
		if c.hasVoted(id, r, epoch) ||
			c.ledger.Waives(judge.I10, judge.VoterDiskLost, c.hasLostDiskSince(id, r.Node.Vote.T)) {
			votes++
		}
	}
	check := c.ledger.Compare(judge.I10)
	if 2*votes <= n && n > 0 &&
		!check.Waives(judge.VoterDiskLost, c.hasVolumeAway(voters, epoch)) {
		check.Fail("P4", c.Did(r.Node.ID, "became leader"),
			"node %d leads the quorum in epoch %d, but only %d of %d voters have fsynced their "+
				"votes",
			r.Node.ID, epoch, votes, n)
	}
}

// hasLostDiskSince reports whether a voter's disk was replaced or corrupted after an instant.
func (c *Checker) hasLostDiskSince(id int32, t scheduler.Instant) bool {
	log := harm.Dir(id, c.Metadata.Dir)
	return c.Harms.Covering(harm.Wiped, log, t+1) != nil ||
		c.Harms.Covering(harm.Cut, log, harm.Now) != nil || c.MetadataDamage(id) != nil ||
		slices.ContainsFunc(c.Metadata.Removals, func(x logmodel.Removal) bool {
			return x.Node == id && x.Kind == logmodel.Spoiled && x.T > t
		})
}

// hasVolumeAway reports whether one of the voters is without the volume on which it has voted
// before, or voted in that epoch where its volume was not: the answer may still be on its way.
func (c *Checker) hasVolumeAway(voters []int32, epoch int32) bool {
	return slices.ContainsFunc(voters, func(id int32) bool {
		r := c.Find(id, c.Metadata)
		return r != nil &&
			(r.Away != nil || r.Harm(harm.Swapped, harm.Now) != nil ||
				r.Node.VotedAway && r.Node.Vote.Epoch == epoch)
	})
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
