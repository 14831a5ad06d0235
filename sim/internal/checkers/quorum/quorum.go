package quorum

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I10, the quorum: at most one leader an epoch and one vote per voter and epoch (election safety),
// every leader has all that was committed (leader completeness), what is committed at an offset is
// the same everywhere (state-machine safety), it is on a majority, and nobody truncates it.

// checkRole runs before the model takes a node's new state in the quorum.
func (c *Checker) checkRole(r *logmodel.Replica, e *event.Event) {
	c.checkVoters(r)
	c.checkControllerResigned(r)
	if e.Note != "leader" {
		return
	}
	check := c.ledger.Compare(judge.I10)
	if first, found := r.Partition.FirstLeader(e.Epoch); found && first.Node != r.Node.ID {
		check.Fail("P4", first.String(), "the quorum has two leaders in epoch %d, nodes %d and %d",
			e.Epoch, first.Node, r.Node.ID)
	}
	c.checkVotes(r, e.Epoch)
}

func (c *Checker) checkVote(r *logmodel.Replica, e *event.Event) {
	n := r.Node
	c.ballots[ballot{n.ID, e.Peer, e.Epoch}] = c.Now
	check := c.ledger.Compare(judge.I10)
	if n.Vote.Epoch == e.Epoch && n.Vote.Candidate != e.Peer {
		check.Fail("P4", n.Vote.String(n.ID), "node %d voted for both %d and %d in epoch %d", n.ID,
			n.Vote.Candidate, e.Peer, e.Epoch)
	}
	if check := c.ledger.Compare(judge.I10); e.Epoch < n.Vote.Epoch {
		check.Fail("P4", n.Vote.String(n.ID),
			"node %d voted in epoch %d after it had voted in epoch %d", n.ID, e.Epoch, n.Vote.Epoch)
	}
}

// checkTruncation lets a node that has not heard of a new epoch follow a leader of its own one:
// what was committed since is not for it to keep, for no leader of the new epoch counts on it yet.
func (c *Checker) checkTruncation(r *logmodel.Replica, e *event.Event) {
	r.Agree()
	end := min(r.AgreedEnd(),
		max(r.Partition.Committed.EndBefore(r.Partition, e.Epoch+1), r.HighWatermark))
	if check := c.ledger.Compare(judge.I10); e.Offset < end {
		check.Fail("P4", c.Did(r.Node.ID, fmt.Sprintf("truncated to %d", e.Offset)),
			"node %d truncates the metadata log to %d, below the committed %d", r.Node.ID, e.Offset,
			end)
	}
}

// checkSnapshotContinued rejects a deposed leader's records after a successor's snapshot.
func (c *Checker) checkSnapshotContinued(r *logmodel.Replica, e *event.Event) {
	check, next := c.ledger.Compare(judge.I10), r.SlotAt(e.Offset)
	if next < len(r.Slots) && r.At(next).Epoch < e.Epoch {
		check.Fail("P4", c.Did(r.Node.ID, "loaded the snapshot"), "node %d continues a snapshot of "+
			"epoch %d with record %s of epoch %d", r.Node.ID, e.Epoch,
			logmodel.RecordName(r.Partition.ID, e.Offset), r.At(next).Epoch)
	}
}

func (c *Checker) checkHighWatermarkRises(r *logmodel.Replica, e *event.Event) {
	if check := c.ledger.Compare(judge.I10); e.Offset < r.HighWatermark {
		check.Fail("P4", c.Did(r.Node.ID, "moved it"), "node %d decreased the quorum's high "+
			"watermark from %d to %d", r.Node.ID, r.HighWatermark, e.Offset)
	}
}

func (c *Checker) checkHighWatermark(r *logmodel.Replica, _ *event.Event) {
	if r.Role == logmodel.Leading {
		c.checkMajority(r)
		return
	}
	if check, end := c.ledger.Compare(judge.I10), r.Partition.Committed.End; r.HighWatermark > end {
		check.Fail("P4", c.Did(r.Node.ID, "moved it"), "node %d set the quorum's high watermark "+
			"to %d, beyond that of every leader, %d", r.Node.ID, r.HighWatermark, end)
	}
}

// checkMajority: what the leader commits is on a majority of the voters that its log names, and
// stays there if all of them lose their power at once.
func (c *Checker) checkMajority(r *logmodel.Replica) {
	have, synced := 0, 0
	voters := c.VotersOf(r.Node)
	for _, id := range voters {
		hasIt := id == r.Node.ID || c.reachedInAnyEpoch(id, r) >= r.HighWatermark
		if hasIt {
			have++
		}
		if m := c.Find(id, c.Metadata); m != nil &&
			(c.durableEnd(m) >= r.HighWatermark || m.IsAway(r.HighWatermark) ||
				c.ledger.WaivesFor(judge.I10, judge.VoterDiskLost, c.tookBatch(m, r, hasIt))) {
			synced++
		}
	}
	check := c.ledger.Compare(judge.I10)
	switch n := len(voters); {
	case n == 0:
	case 2*have <= n:
		check.Fail("P4", c.Did(r.Node.ID, "moved it"),
			"leader %d committed %s, which only %d of %d voters have", r.Node.ID,
			logmodel.RecordName(r.Partition.ID, r.HighWatermark-1), have, n)
	case 2*synced <= n:
		check.Fail("P4", c.Did(r.Node.ID, "moved it"),
			"leader %d committed %s, which only %d of %d voters have fsynced", r.Node.ID,
			logmodel.RecordName(r.Partition.ID, r.HighWatermark-1), synced, n)
	}
}

// tookBatch returns a harm that may have taken the leader's last committed batch from a voter's
// files, or nil. hasIt is whether the model has the batch in the voter's log.
func (c *Checker) tookBatch(voter, leader *logmodel.Replica, hasIt bool) *harm.Harm {
	if h := voter.Harm(harm.Swapped|harm.Cut|harm.DamagedFile, harm.Now); h != nil && hasIt {
		return h
	}
	if at := leader.SlotAt(leader.HighWatermark - 1); at < len(leader.Slots) {
		m := c.LastRemoval(c.Metadata, voter.Node.ID, leader.Slots[at].Batch)
		if m != nil && (m.Kind == logmodel.Wiped || m.Kind == logmodel.Spoiled) {
			return voter.Harm(harm.TakesFiles|harm.Damages, m.T)
		}
	}
	return nil
}

// reachedInAnyEpoch is how far a voter's log is the leader's, or was before its last crash.
func (c *Checker) reachedInAnyEpoch(id int32, leader *logmodel.Replica) int64 {
	m := c.Find(id, leader.Partition)
	if m == nil {
		return 0
	}
	m.Agree()
	return max(m.AgreedEnd(), m.HadEnd)
}

// durableEnd is how far a log is there whatever a power loss takes.
func (c *Checker) durableEnd(r *logmodel.Replica) int64 {
	end := r.LogStart
	durable, _ := c.ReadLog(r, c.Inspector.Durable)
	for _, b := range durable {
		if id := r.IDOf(b); id >= 0 && b.Next <= r.Written {
			end = max(end, b.Next)
		}
	}
	return end
}
