package raft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// processTag has the sender's incarnation, which it draws at its start, and then its own address.
// It tells a node from a copy of its machine, which has the same ids. Candidates request votes at
// a voter's address, and the leader counts the process that responds to BeginQuorumEpoch there.
const processTag = 10857

// ErrDuplicateVoter is the failure of a node that runs with the ids of a running voter.
var ErrDuplicateVoter = errors.New("raft: two processes run as one voter")

const duplicateAdvice = "stop it: a further node needs new log directories and a node.id of its own"

func (n *Node) tagProcess(tags *kmsg.Tags) { tags.Set(processTag, n.process) }

// ownProcess returns the value of this node's processTag.
func (n *Node) ownProcess() []byte {
	id := n.cfg.IncarnationID
	if id == ([16]byte{}) {
		binary.BigEndian.PutUint64(id[:], n.env.Rand("raft incarnation").Uint64())
	}
	return append(binary.BigEndian.AppendUint64(nil, shortIncarnation(id)), n.ownVoter().Addr...)
}

// shortIncarnation returns the part of an incarnation id that processTag has. It is never 0.
func shortIncarnation(id [16]byte) uint64 { return binary.BigEndian.Uint64(id[:]) | 1 }

// IsFromOtherProcess reports whether a fetch shows that its sender has another incarnation id.
// A fetch of Apache Kafka or of an older release does not show that.
func IsFromOtherProcess(req *kmsg.FetchRequest, incarnationID [16]byte) bool {
	if !isMetadataFetch(req) {
		return false
	}
	sender := incarnationOf(&req.Topics[0].Partitions[0].UnknownTags)
	return sender != 0 && sender != shortIncarnation(incarnationID)
}

// incarnationOf returns 0 for a message of Apache Kafka or of an older release.
func incarnationOf(tags *kmsg.Tags) uint64 { return incarnationIn(tagged.Find(tags, processTag)) }

func incarnationIn(tag []byte) uint64 {
	if len(tag) >= 8 {
		return binary.BigEndian.Uint64(tag)
	}
	return 0
}

// claim is a process that fetches as a voter, and has not responded at the voter's address.
type claim struct {
	incarnation uint64
	addr        network.Addr // as it reports it; empty without processTag
	offset      int64        // of its last valid fetch
	isCopy      bool         // another process has responded at that address since the claim
	isReported  bool         // since its last fetch; the process may have crashed
}

// counted is replica for the request of one process; nil if that process is not the voter.
func (s *leader) counted(k voterKey, incarnation uint64) *replica {
	if r := s.replica(k); r != nil && (!r.isVoter || r.incarnation == incarnation) {
		return r
	}
	return nil
}

// Counts reports whether this node leads, and takes the sender of a fetch that it has served for a
// voter. The fetch has these tagged fields.
func (n *Node) Counts(voter int32, tags *kmsg.Tags) bool {
	s, leads := n.state.(*leader)
	isSender := func(r *replica) bool {
		isUndisputed := r.claim == nil && r.incarnation != 0
		return r.id == voter && (isUndisputed || r.incarnation == incarnationOf(tags))
	}
	return leads && slices.ContainsFunc(s.voters, isSender)
}

// checkClaim runs when a fetch arrives. It returns the claim of a process that does not count.
func (s *leader) checkClaim(f *fetch, tag []byte) *claim {
	r := s.replica(f.from)
	if r == nil || s.counted(f.from, f.process) != nil {
		return nil
	}
	if r.claim == nil || r.claim.incarnation != f.process {
		r.claim = &claim{incarnation: f.process, addr: network.Addr(tag[min(8, len(tag)):])}
		r.end = min(r.end, f.offset) // the voter may be back with less than it had
	}
	r.claim.isReported = false
	if l, ok := s.n.peers.(lanes); ok && l.contacts[r.addr.Addr] == unreachable {
		l.votes.ResetBackoff(r.addr.Addr) // a request under way may be waiting for it
		s.begin(r)
	} else if r.asking == 0 {
		s.begin(r)
	}
	return r.claim
}

// onIdentified takes the outcome of a BeginQuorumEpoch. before is the claim when it was sent: the
// response to an earlier request may be from the process that the claimant has succeeded.
func (s *leader) onIdentified(r *replica, before *claim, incarnation uint64, responded bool) {
	if r.asking--; responded {
		r.incarnation = incarnation
	}
	c := r.claim
	if c == nil || s.n.state != s {
		return
	}
	hasMoved := s.n.history.version() > 0 && c.addr != "" && c.addr != r.addr.Addr && !c.isCopy &&
		s.isSilent(r)
	switch {
	case c.incarnation != r.incarnation && c != before:
		s.begin(r)
	case c.incarnation == r.incarnation, responded && incarnation == 0, !responded && hasMoved:
		r.incarnation, r.claim = c.incarnation, nil
		s.onFetched(r, c.offset)
	case c.isReported:
		c.isCopy = c.isCopy || responded
	default:
		c.isCopy, c.isReported = c.isCopy || responded, true
		advice := "If this lasts, check that the address resolves and leads to it"
		if c.isCopy {
			advice = "Another process responds there. If this one is a copy, " + duplicateAdvice
		}
		s.n.env.Event.Emit(&event.Event{Kind: event.ConnectionLost, Peer: -1, Epoch: -1, Offset: -1,
			Note: fmt.Sprintf("the controller at %q does not count as voter %d, because it does "+
				"not respond at that voter's address %s. %s", c.addr, r.id, r.addr.Addr, advice)})
	}
}

// probeOwnAddress stops a copy whose original responds, before it wins an election as that voter.
func (n *Node) probeOwnAddress() {
	v := n.voter(n.cfg.NodeID)
	if !n.isVoter || n.isOnlyVoter() || len(n.cfg.Endpoints) == 0 || n.isOwnAddr(v.Addr) {
		return
	}
	req := probeRequest(&n.cfg.ClusterID)
	n.peers.send(v.Addr, req, n.cfg.FetchTimeout, func(r reply, _ error) {
		resp, ok := r.body.(*kmsg.VoteResponse)
		if !ok {
			return
		}
		defer r.release()
		if s, err := readStanding(resp); err == nil && s.NodeID == v.ID &&
			!slices.Equal(tagged.Find(&resp.Topics[0].Partitions[0].UnknownTags, processTag), n.process) {
			err = fmt.Errorf("%w: meta.properties identifies this node, at %s, as voter %d, "+
				"which runs at %s. If this node is a copy, %s",
				ErrDuplicateVoter, n.ownVoter().Addr, v.ID, v.Addr, duplicateAdvice)
			n.step(func() { n.fail(err) })
		}
	})
}
