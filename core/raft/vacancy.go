package raft

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// A follower need not wait for the fetch timeout if its leader's address refuses connections.
//
// The shortcut only starts the pre-vote early (KIP-996). A voter that still hears the leader
// rejects it, so a majority must have been refused before the epoch changes. One voter behind a
// firewall disturbs nothing, and voters without the shortcut keep their timeout.

const (
	// standStagger separates the voters' early pre-votes, so that they rarely split the vote.
	standStagger = 60 * time.Millisecond
	// earlyRound is how long an early pre-vote waits: the other voters may notice a little later.
	earlyRound = 200 * time.Millisecond
	// eagerFor is how long after the first refusal a node repeats pre-votes and fetches quickly.
	eagerFor = time.Second
	// refusalCounts is how long a refusal is passed on to this node's controller, if it is elected.
	refusalCounts = 30 * time.Second
)

// vacancy is this node's own evidence that the leader of an epoch has ended.
type vacancy struct {
	leader, epoch int32
	addr          network.Addr // answered a fetch in this epoch, and refused a connection later
	since         scheduler.Instant
	timeoutAt     scheduler.Instant // when the fetch timeout would have expired

	// Of a leader that went silent, which has no addr; see silence.go.
	heardAt    scheduler.Instant
	isPassedOn bool // to this node's controller
}

// refusals is what a node needs of its connections for the shortcut; see wire.Peers.
type refusals interface {
	WasRefused(network.Addr) bool
	ResetBackoff(network.Addr)
}

// isVacant reports whether the current leader refused this node, and has not answered since.
func (n *Node) isVacant() bool {
	return n.vacancy != nil && n.vacancy.epoch == n.election.epoch
}

func (n *Node) isEager() bool {
	return n.isVacant() && n.env.Loop.Now().Sub(n.vacancy.since) < eagerFor
}

// onFetchFailed looks at why the connection of a fetch failed.
func (n *Node) onFetchFailed(to network.Addr) {
	s := n.followerOf(to)
	if s == nil {
		return
	}
	if s.wasCutOff = true; !n.refusals.WasRefused(to) {
		return
	}
	n.beginVacancy(s, to)
	if n.isEager() {
		n.refusals.ResetBackoff(to) // every other fetch goes there, and would delay the search
	}
}

// onFetchResponse notices a leader that has restarted so quickly that it refused no connection. It
// never resumes its epoch, and says so.
func (n *Node) onFetchResponse(from network.Addr, body kmsg.Response) {
	s := n.followerOf(from)
	resp, ok := body.(*kmsg.FetchResponse)
	if s == nil || !s.wasCutOff || !ok || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return
	}
	p := &resp.Topics[0].Partitions[0]
	if p.ErrorCode == kerr.NotLeaderForPartition.Code && p.CurrentLeader.LeaderID == none &&
		p.CurrentLeader.LeaderEpoch == n.election.epoch {
		n.beginVacancy(s, from)
	}
}

// followerOf returns this node's state if it has the shortcut, and follows the leader at addr.
func (n *Node) followerOf(addr network.Addr) *follower {
	s, _ := n.state.(*follower)
	if leader := n.peer(n.election.leader); n.refusals == nil || leader == nil || leader.Addr != addr {
		return nil
	}
	return s
}

// beginVacancy acts once, and only if the leader's address has worked before.
func (n *Node) beginVacancy(s *follower, addr network.Addr) {
	if !s.fetched {
		return
	}
	s.fetched = false // from now on it grants pre-votes
	n.vacancy = &vacancy{
		leader: n.election.leader, epoch: n.election.epoch, addr: addr,
		since: n.env.Loop.Now(), timeoutAt: n.deadline,
	}
	if n.mayStand() && n.armed {
		n.arm(min(n.remaining(), n.turnToStand()))
	}
}

// turnToStand is how long this voter lets those with lower ids try first.
func (n *Node) turnToStand() time.Duration {
	wait := standStagger / 3
	for _, v := range n.voters {
		if v.ID < n.cfg.NodeID && v.ID != n.vacancy.leader {
			wait += standStagger
		}
	}
	return wait
}

// preVoteTimeout is how long a pre-vote waits for a majority.
func (n *Node) preVoteTimeout() time.Duration {
	timeout := n.randomElectionTimeout()
	if n.isVacant() && n.env.Loop.Now() < n.vacancy.timeoutAt {
		return min(timeout, earlyRound)
	}
	return timeout
}

// onPreVoteFailed sets the next attempt of a follower. An early pre-vote must not postpone the
// regular one: the other voters may be waiting for their fetch timeout.
func (n *Node) onPreVoteFailed() {
	switch now := n.env.Loop.Now(); {
	case !n.isVacant() || !n.mayStand() || now >= n.vacancy.timeoutAt:
	case n.isEager():
		n.arm(earlyRound/2 + n.turnToStand())
	default:
		n.arm(n.vacancy.timeoutAt.Sub(now))
	}
}

// onPreVoteGranted gives another voter the time to win before this one stands early.
func (n *Node) onPreVoteGranted() {
	if _, isFollower := n.state.(*follower); isFollower && n.isEager() && n.armed {
		n.arm(max(n.remaining(), earlyRound))
	}
}

// seeksSuccessor reports whether a leader that has restarted asks the voters who leads now. Its
// successor's announcement was refused, and comes again only after half a fetch timeout. Until then
// its broker could not register, and would keep its partitions.
func (n *Node) seeksSuccessor() bool {
	s, ok := n.state.(*resigned)
	return ok && n.refusals != nil && len(s.successors) == 0 && n.onGone == nil
}

// RefusedLeader returns the last leader that this node followed, if it refused this node's
// connections recently, and the address at which it did.
func (n *Node) RefusedLeader() (id int32, addr network.Addr, ok bool) {
	v := n.vacancy
	if v == nil || v.addr == "" || n.env.Loop.Now().Sub(v.since) > refusalCounts {
		return none, "", false
	}
	return v.leader, v.addr, true
}
