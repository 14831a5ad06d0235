package causes

import (
	"slices"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// voter is a process's part in the quorum.
type voter struct {
	// firstEpoch is from quorum-state. The previous process may have stored a vote in it, and
	// crashed before the event.
	firstEpoch int32

	state       string // as RaftBecame names it
	knowsLeader bool
	onProbation bool
	heard       scheduler.Instant // when it last appended records in this state; 0: never
	stood       scheduler.Instant // when it last became a candidate
	// contacts has the arrival of each voter's last fetch at a leader, and the grant of each
	// pre-vote to a prospective node.
	contacts map[int32]scheduler.Instant
	promised *logmodel.Batch // the last one before its latest fetch offset; may be nil
}

func (p *process) onQuorumEvent(r *logmodel.Replica, e *event.Event) {
	switch v := &p.voter; e.Kind {
	case event.RaftBecame:
		p.checkTransition(r, e.Note)
		if v.state == "" {
			v.firstEpoch = e.Epoch
		}
		v.state, v.knowsLeader, v.heard = e.Note, e.Peer >= 0, 0
		v.contacts = map[int32]scheduler.Instant{}
	case event.RaftProbation:
		v.onProbation = e.Note != "ended"
	case event.Appended:
		v.heard = p.now()
	case event.RaftTruncated:
		p.checkTruncation(r, e.Offset)
	}
}

// checkTransition (A8) confirms the cause of a pre-vote, a candidacy and a resignation.
func (p *process) checkTransition(r *logmodel.Replica, next string) {
	v, voters, timeout := &p.voter, p.Model.VotersOf(r.Node), p.Config().QuorumFetchTimeout
	hasMajority := func(is func(contact scheduler.Instant) bool) bool {
		lacks := func(id int32) bool { return id != p.ID && !is(v.contacts[id]) }
		return 2*len(slices.DeleteFunc(slices.Clone(voters), lacks)) > len(voters)
	}
	switch {
	case next == "prospective" && v.state == "follower" && v.heard > 0 &&
		!p.Config().FastFailover():
		p.expect(judge.A8, p.now().Sub(v.heard) >= timeout,
			"started an election %s after its leader's last response", p.now().Sub(v.heard))
	case next == "candidate":
		v.stood = p.now()
		p.expect(judge.A8, hasMajority(func(granted scheduler.Instant) bool { return granted > 0 }),
			"became a candidate without the pre-votes of a majority of %v", voters)
	case next == "resigned" && v.state == "leader":
		isFit := !p.Stopping && slices.Contains(voters, p.ID) && !p.hasHad(schedule.SpoilsDisk, 0) &&
			!p.hasHad(schedule.SlowsDisk|schedule.FillsDisk, p.now().Add(-timeout*3/2-p.Margin)) &&
			p.Rare.Hits(buggify.ResignEarly) == 0 && (p.term == nil || !p.term.hasResigned)
		p.expect(judge.A8, !isFit || !hasMajority(func(fetched scheduler.Instant) bool {
			return p.now().Sub(max(fetched, v.stood)) < timeout*3/2
		}), "resigned, though a majority of %v has fetched within %s", voters, timeout*3/2)
	}
}

// onVote (I10) confirms the cause of a granted vote, and of a denied one. It skips the inquiries of
// a node on probation, which have a tag, and late responses.
func (p *process) onVote(req *kmsg.VoteRequest, resp *kmsg.VoteResponse) {
	if resp.ErrorCode != 0 {
		return
	}
	ask, answer := &req.Topics[0].Partitions[0], &resp.Topics[0].Partitions[0]
	v, r := &p.voter, p.Model.Find(p.ID, p.Model.Metadata)
	isBehind := func(b *logmodel.Batch) bool {
		return ask.LastOffsetEpoch < b.Epoch ||
			ask.LastOffsetEpoch == b.Epoch && ask.LastOffset < b.Next
	}
	c := p.processes[ask.CandidateID]
	if answer.VoteGranted && c != nil && c.voter.state == "prospective" {
		c.voter.contacts[p.ID] = p.now()
	}
	switch vote := r.Node.Vote; {
	case ask.UnknownTags.Len() > 0 || p.Rare.Hits(buggify.VoteLate) > 0:
	case answer.VoteGranted:
		p.expect(judge.I10, v.promised == nil || !isBehind(v.promised) ||
			!r.Holds(r.Partition.Lookup(logmodel.None, v.promised.Epoch, v.promised.Base)),
			"granted a vote to node %d, whose log lacks acknowledged records", ask.CandidateID)
		p.expect(judge.I10, v.state != "leader",
			"granted a vote to node %d, though it leads the epoch", ask.CandidateID)
	case answer.ErrorCode == kerr.FencedLeaderEpoch.Code:
		p.expect(judge.I10, ask.CandidateEpoch < r.Epoch,
			"fenced the vote of epoch %d in epoch %d", ask.CandidateEpoch, r.Epoch)
	case answer.ErrorCode == 0 && !v.onProbation && len(r.Slots) > 0:
		isTaken := r.Role != logmodel.Idle
		if !ask.PreVote {
			isTaken = v.knowsLeader || p.hasHad(schedule.SpoilsDisk, 0) ||
				ask.CandidateEpoch == v.firstEpoch ||
				vote.Epoch == ask.CandidateEpoch && vote.Candidate != ask.CandidateID
		}
		p.expect(judge.I10, isTaken || isBehind(r.At(len(r.Slots)-1)),
			"denied node %d its vote, though that log is as long as its own", ask.CandidateID)
	}
}

func (p *process) onSnapshotFetched(
	req *kmsg.FetchSnapshotRequest, resp *kmsg.FetchSnapshotResponse, arrived scheduler.Instant,
) {
	if resp.ErrorCode == 0 && resp.Topics[0].Partitions[0].ErrorCode == 0 &&
		p.Broker.Raft().Counts(req.ReplicaID, &req.Topics[0].Partitions[0].UnknownTags) {
		p.voter.contacts[req.ReplicaID] = max(p.voter.contacts[req.ReplicaID], arrived)
	}
}

func (p *process) onMetadataFetched(
	req *kmsg.FetchRequest, resp *wire.FetchResponse, arrived scheduler.Instant,
) {
	isLeader := p.voter.state == "leader"
	if !isLeader || resp.ErrorCode != 0 || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return
	}
	id, ask := max(req.ReplicaID, req.ReplicaState.ID), &req.Topics[0].Partitions[0]
	if !p.Broker.Raft().Counts(id, &ask.UnknownTags) { // not before it has responded at its address
		return
	}
	p.voter.contacts[id] = max(p.voter.contacts[id], arrived)
	last := batchBefore(p.Model.Find(p.ID, p.Model.Metadata), ask.FetchOffset, ask.LastFetchedEpoch)
	if follower := p.processes[id]; follower != nil && last != nil && follower.voter.heard > 0 {
		follower.voter.promised = last
	}
}

// batchBefore returns a log's batch that ends at an offset, if it has an epoch, or else nil.
func batchBefore(r *logmodel.Replica, offset int64, epoch int32) *logmodel.Batch {
	i := r.SlotAt(offset - 1)
	if i < len(r.Slots) && r.At(i).Next == offset && r.At(i).Epoch == epoch {
		return r.At(i)
	}
	return nil
}
