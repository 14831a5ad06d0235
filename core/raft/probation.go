package raft

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// memory is what a controller knows of its own past. It is part of the election state, because a node that restarts on probation
// is still on probation.
type memory int8

const (
	remembers memory = iota // quorum-state has its votes, and the log all that it acknowledged
	forgotten               // quorum-state was invalid or missing, or the files may be outdated
	formatted               // no quorum-state, and an operator says that nothing was here before
	joining                 // the same, but an operator says that the cluster exists already
)

// WriteFormatted says in a new directory of one of the static voters that an operator has formatted it. What a node has written there
// since it found the directory empty stays.
func WriteFormatted(d disk.Disk, done func(error)) { writeMemory(d, formatted, done) }

// WriteReplaced is WriteFormatted for a disk that may replace a lost one, with static or dynamic
// voters. The node begins a new cluster only if all voters are empty, and never if mustJoin is set.
func WriteReplaced(d disk.Disk, mustJoin bool, done func(error)) {
	if mustJoin {
		writeMemory(d, joining, done)
		return
	}
	writeMemory(d, forgotten, done)
}

func writeMemory(d disk.Disk, m memory, done func(error)) {
	storage.ReadFile(d, quorumStateName, func(_ []byte, err error) {
		if !errors.Is(err, disk.ErrNotExist) {
			done(err)
			return
		}
		e := electionState{leader: none, voted: none, memory: m}
		writeFirst(d, quorumStateName, appendQuorumState(nil, e, quorum{}), done)
	})
}

// probation is how a controller begins whose disk may be new, not mounted, replaced, damaged or
// copied. It may have voted, and it may have acknowledged records that are committed. Until the
// other voters have reported their logs, it neither votes nor stands, and the leader does not
// count its log.
//
// Counter-example without it: voters 1 and 2 commit a topic while 3 is down. All three lose their power, and 2 comes back before
// its volume is mounted. 2 and 3 elect a leader that knows nothing of the topic, and 1 has to follow it.
//
// Probation ends in one of two ways. Either enough voters say that their logs are no longer than this node's, as in a new cluster
// (isNew). Or the node follows a leader, a majority of the other voters is in the leader's epoch, and the node has all that the
// leader has committed (onFetched).
type probation struct {
	n     *Node
	asked []int32 // voters that are being asked, again and again
	// silent are the voters that did not respond to the last inquiry.
	silent []int32

	told      []testimony // of the other voters, since this process started
	present   []int32     // the other voters that are in our epoch
	presentIn int32       // that epoch
	isCounted bool        // by the leader, with the fetch that is under way
	isCopied  bool        // see DistrustFiles
	all       int64       // the high watermark when this node first had all below it, plus one; 0: it has not yet
}

// testimony is where a voter's log ends, at the most, and the epoch in which it said so. A newcomer is on probation itself: it may
// have lost what it once acknowledged.
type testimony struct {
	id         int32
	end        SnapshotID
	epoch      int32
	isNewcomer bool
}

func (n *Node) onProbation() bool { return n.election.memory != remembers }

// DistrustFiles puts a controller on probation whose files may be an earlier copy, so that it may
// have voted and acknowledged more than they show. The caller must not have called Start.
func (n *Node) DistrustFiles() {
	invariant.Check(!n.started, "raft node distrusts its files after its start")
	if n.cfg.CanBecomeVoter && !n.onProbation() {
		n.election.memory = forgotten
	}
	n.probation.isCopied = true
}

// start begins the inquiries. An only voter has no other node to ask: what its directory holds is
// all there is.
func (p *probation) start() {
	n := p.n
	if !n.onProbation() {
		return
	}
	isShort := n.committed.isShort(n.synced)
	if n.isOnlyVoter() && !isShort && !p.mustJoin(n.promised()) && !p.looksForCluster() {
		n.election.memory = remembers
		return
	}
	switch {
	case isShort:
		p.emit("behind") // in spite of what it once had
	case p.isCopied:
		p.emit("copied")
	default:
		p.emit("began")
	}
	p.inquire()
}

// looksForCluster reports whether an only voter first asks the bootstrap servers for a leader. Its
// empty disk may replace that of a standalone controller whose cluster has grown since.
func (p *probation) looksForCluster() bool {
	n := p.n
	return n.isOnlyVoter() && n.election.memory == forgotten && n.synced == 0 &&
		!n.committed.isShort(0) && len(n.acquaintances()) > 1
}

// maybeBeginAlone ends the probation of such a voter when it has asked each server, and none has
// heard of an election.
func (p *probation) maybeBeginAlone() {
	n := p.n
	if p.looksForCluster() && n.election.epoch == 0 && n.fetcher.failures >= len(n.acquaintances())-1 {
		p.end()
	}
}

func (p *probation) emit(note string) {
	n := p.n
	n.env.Event.Emit(&event.Event{Kind: event.RaftProbation, Partition: event.MetadataPartition, TopicID: metadataTopicID, Peer: -1,
		Epoch: n.election.epoch, Offset: n.synced, Note: note})
}

// inquire asks each voter that is not being asked yet.
func (p *probation) inquire() {
	n := p.n
	if !n.onProbation() || !n.started || n.gone {
		return
	}
	for i := range n.voters {
		if id := n.voters[i].ID; id != n.cfg.NodeID && !slices.Contains(p.asked, id) {
			p.asked = append(p.asked, id)
			n.say(func() { p.ask(id) })
		}
	}
}

// ask sends a voter the question again and again, as long as this node is on probation.
func (p *probation) ask(id int32) {
	n := p.n
	v := n.voter(id)
	if v == nil || !n.onProbation() {
		p.asked = slices.DeleteFunc(p.asked, func(a int32) bool { return a == id })
		return
	}
	again := func(after time.Duration) {
		n.env.Loop.AfterFunc(after, func() { n.step(func() { p.ask(id) }) })
	}
	end := n.promised()
	n.peers.send(v.Addr, n.inquiry(v), n.cfg.RequestTimeout, func(r reply, err error) {
		if err != nil {
			n.step(func() { p.onSilence(id) })
			again(retryBackoff)
			return
		}
		p.silent = slices.DeleteFunc(p.silent, func(s int32) bool { return s == id })
		resp, ok := r.body.(*kmsg.VoteResponse)
		r.release()
		if ok {
			n.step(func() { p.onAnswer(id, end, resp) })
		}
		again(n.cfg.ElectionTimeout / 4)
	})
}

// inquiryTag marks a pre-vote by which a node on probation asks for the end of the other's log. Other brokers pass the tag over
// and answer the pre-vote, which tells the same: they grant it only to a log that is as long as theirs.
const inquiryTag = 10853

func (n *Node) inquiry(to *Voter) kmsg.Request {
	r := n.voteRequest(to, true).(*kmsg.VoteRequest)
	r.Topics[0].Partitions[0].UnknownTags.Set(inquiryTag, []byte{1})
	return r
}

func isInquiry(p *kmsg.VoteRequestTopicPartition) bool {
	return p.PreVote && tagged.Find(&p.UnknownTags, inquiryTag) != nil
}

// onAnswer takes what a voter says of its epoch, and whether its log goes beyond the end that it was asked about.
func (p *probation) onAnswer(id int32, end SnapshotID, resp *kmsg.VoteResponse) {
	n := p.n
	if !n.onProbation() || resp.ErrorCode == kerr.InconsistentClusterID.Code || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return
	}
	a := &resp.Topics[0].Partitions[0]
	if n.learn(a.LeaderID, a.LeaderEpoch, a.ErrorCode, nodeAt(resp.NodeEndpoints, a.LeaderID, voteNode)) || a.ErrorCode != 0 {
		return
	}
	p.meet(id)
	if a.VoteGranted {
		p.hear(testimony{id: id, end: end})
	}
}

// onSilence notes that a voter cannot be reached. A new cluster may have waited only for that.
func (p *probation) onSilence(id int32) {
	if !slices.Contains(p.silent, id) {
		p.silent = append(p.silent, id)
	}
	if p.isFirstMajority() && p.isNew() && p.mayRejoin(p.n.synced) {
		p.end()
	}
}

// onRequest notes what a voter says of its own log when it asks for a vote, or inquires.
func (p *probation) onRequest(from voterKey, end SnapshotID, inquires bool) {
	n := p.n
	if n.onProbation() && (isVoter(n.voters, from) || n.committed.isShort(n.synced) && slices.Contains(n.committed.electorate(), from.id)) {
		p.hear(testimony{id: from.id, end: end, isNewcomer: inquires})
	}
}

func (p *probation) hear(t testimony) {
	t.epoch = p.n.election.epoch
	p.told = append(slices.DeleteFunc(p.told, func(old testimony) bool { return old.id == t.id }), t)
	if p.isNew() && p.mayRejoin(p.n.synced) {
		p.end()
	}
}

// count is how many other voters have nothing beyond an end, by what they said before an epoch: those that remember what they
// promised, and all. A candidate is counted with them.
func (p *probation) count(end SnapshotID, before int32, candidate int32) (witnesses, all int) {
	if candidate != none {
		witnesses, all = 1, 1
	}
	for _, t := range p.told {
		if t.id == candidate || t.epoch >= before || !isUpToDate(end, t.end) {
			continue
		}
		if all++; !t.isNewcomer {
			witnesses++
		}
	}
	return witnesses, all
}

// meet notes that a voter is in our epoch, and not in one that this node may have voted in and forgotten.
func (p *probation) meet(id int32) {
	if e := p.n.election.epoch; e != p.presentIn {
		p.present, p.presentIn = nil, e
	}
	if !slices.Contains(p.present, id) {
		p.present = append(p.present, id)
	}
}

// others is the number of voters besides this node.
func (p *probation) others() (count int) {
	for i := range p.n.voters {
		if p.n.voters[i].ID != p.n.cfg.NodeID {
			count++
		}
	}
	return count
}

// isNew reports whether this node has everything that is committed.
//
// What is committed with this node's help is on a majority less one of the others, and so on one of
// any majority of the others. A newcomer may have lost it as this node has, so it counts only once
// all other voters have answered.
func (p *probation) isNew() bool {
	n, others := p.n, p.others()
	witnesses, all := p.count(n.promised(), math.MaxInt32, none)
	return others > 0 && !n.committed.isShort(n.synced) && !p.mustJoin(n.promised()) &&
		(witnesses >= majority(others) || all >= others || p.isFirstMajority())
}

// isFirstMajority reports whether this node may begin a cluster without the last voters. The
// operator has formatted it for a new cluster, a majority is empty, and all other voters were asked
// and are down. A voter that is up with a log shows that the cluster is not new.
func (p *probation) isFirstMajority() bool {
	n := p.n
	if n.election.memory != formatted || n.election.epoch > 0 || n.synced > 0 {
		return false
	}
	_, empty := p.count(SnapshotID{}, math.MaxInt32, none)
	return empty+1 >= majority(p.others()+1) && !slices.ContainsFunc(n.voters, func(v Voter) bool {
		hasTold := slices.ContainsFunc(p.told, func(t testimony) bool { return t.id == v.ID })
		return v.ID != n.cfg.NodeID && !hasTold && !slices.Contains(p.silent, v.ID)
	})
}

// mustJoin reports whether a log is empty although the operator has said that the cluster exists.
func (p *probation) mustJoin(end SnapshotID) bool {
	return p.n.election.memory == joining && end.EndOffset == 0
}

// lacksWitnesses reports whether this node grants a pre-vote only because all voters have answered.
// Too few of them remember, so the candidate may lack committed records.
func (p *probation) lacksWitnesses(r *kmsg.VoteRequestTopicPartition) bool {
	end := SnapshotID{r.LastOffset, r.LastOffsetEpoch}
	witnesses, _ := p.count(end, p.n.election.epoch+1, r.CandidateID)
	return p.n.onProbation() && witnesses < majority(p.others())
}

// mayVoteFor reports whether a candidate, whose log ends at end, must have all that this node may
// have forgotten. What the other voters said in the candidate's own epoch does not count: this node
// may have voted in it.
func (p *probation) mayVoteFor(candidate int32, end SnapshotID, preVote bool) bool {
	n := p.n
	if !n.onProbation() {
		return true
	}
	before := n.election.epoch
	if preVote {
		before++
	}
	witnesses, all := p.count(end, before, candidate)
	others := p.others()
	if n.committed.isShort(n.synced) {
		if others = len(n.committed.electorate()); others == 0 {
			return false
		}
	}
	if witnesses >= majority(others) && p.isDispensable() {
		return false
	}
	return !n.committed.isShort(end.EndOffset) && !p.mustJoin(end) && (witnesses >= majority(others) || all >= others)
}

// isDispensable reports whether a majority of the other static voters can elect a leader. This node
// then leaves the election to them, because its volume may return with no trace of the vote.
//
// Counter-example without it:
//
//  1. Voter 1 starts on an empty mount point. Voters 2 and 3 report their logs, and 3 stops.
//  2. Voter 1 elects 2 in epoch 3, and 2 writes records.
//  3. Voter 1 gets its volume back, and elects 3 in epoch 3 too.
//
// With an even number of voters, two majorities share a second voter, which remembers its vote. An
// empty mount point is never a dynamic voter, because it lacks that voter's directory id. A short
// log is on no mount point, and may have lost the record that made the voters dynamic.
func (p *probation) isDispensable() bool {
	n := p.n
	return n.history.version() == 0 && !n.committed.isShort(n.synced) && !p.isNeeded()
}

// fetchesAs is the id under which this node fetches. A leader ignores the progress of a replica
// without an id, and there are two reasons to have none. The leader may be deposed, by a vote that
// this node has forgotten, and then must not commit anything with this node's help. Or this node's
// volume may merely be missing: what the leader commits with its help would be gone with the mount
// point.
func (p *probation) fetchesAs() int32 {
	p.isCounted = !p.n.onProbation() || !p.n.isVoter || p.isLeaderCurrent() && (p.isNeeded() || p.all > 0 && p.mayRejoin(p.all-1))
	if !p.isCounted {
		return none
	}
	return p.n.cfg.NodeID
}

// isLeaderCurrent reports whether a majority of the other voters is in the epoch whose leader this node follows. Where there is none, as
// when a leader has removed itself from two voters, only this node can have elected it.
func (p *probation) isLeaderCurrent() bool {
	return p.others() == 0 || p.presentIn == p.n.election.epoch && len(p.present) >= majority(p.others())
}

// isNeeded reports whether a majority of the other voters is no majority of all, so that its leader may not even know what is
// committed before this node counts. Then no majority without this node ever lacks what it helps to commit.
func (p *probation) isNeeded() bool { return p.others()%2 == 1 || p.others() == 0 }

// onFetched ends the probation of a node that has all that the leader has committed. The leader must know by that fetch where our
// log ends: what it commits from here on it does not commit by what we had before.
func (p *probation) onFetched(hw int64) {
	n := p.n
	if !n.onProbation() || !p.isLeaderCurrent() || hw < 0 || n.synced < hw || n.committed.isShort(n.synced) {
		return
	}
	if p.all == 0 {
		p.all = hw + 1
	}
	if p.isCounted && p.mayRejoin(p.all-1) {
		p.end()
	}
}

func (p *probation) mayRejoin(all int64) bool {
	return p.n.cfg.MayRejoin == nil || p.n.cfg.MayRejoin(all)
}

// endedUnnoticed reports whether all that is not on disk is that a probation has ended in a new cluster. The first vote will say
// so, too; until then a restart may ask again.
func (p *probation) endedUnnoticed() bool {
	asked := p.n.durable
	asked.memory = remembers
	return p.n.election == asked && asked.epoch == 0
}

// end makes the node one of the voters again.
func (p *probation) end() {
	n := p.n
	n.election.memory = remembers
	p.emit("ended")
	if n.election.epoch > 0 && n.election.leader == none {
		n.becomeUnattached(n.election.epoch + 1) // it may have voted in this one
	}
}
