package raft

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/internal/tagged"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Tagged fields of a vote response. Apache Kafka and older releases neither send nor read them.
const (
	// standingTag answers a probe: the node's id, its log's end, and whether it may vote.
	standingTag  = 10855
	standingSize = 4 + 12 + 1
	// forgottenTag comes with a pre-vote that is granted although a majority has lost its state.
	forgottenTag = 10856
)

// Standing is what a running controller reports to Probe.
type Standing struct {
	NodeID     int32      // -1 from Apache Kafka and older releases; End and Votes are then unknown
	End        SnapshotID // of its log
	Votes      bool       // it is a voter and not on probation
	Epoch      int32
	Leads      bool
	LeaderAddr network.Addr // of the last leader that it knew; may be empty
}

// Probe asks the controller at an address about its log, and whether it leads. The requests change
// nothing there. A controller of another cluster is an error.
func Probe(p *wire.Peers, cluster string, to network.Addr, timeout time.Duration,
	done func(Standing, error)) {
	lane := p.ControllerLane("raft probe")
	lane.Send(to, probeRequest(&cluster), timeout, func(r *wire.Response, err error) {
		if cause := lane.LastFailure(to); err != nil && cause != nil {
			err = fmt.Errorf("%w: %w", err, cause)
		}
		if err != nil {
			done(Standing{}, err)
			return
		}
		s, err := readStanding(r.Body.(*kmsg.VoteResponse))
		r.Release()
		if err != nil {
			done(Standing{}, err)
			return
		}
		lane.Send(to, describeRequest(), timeout, func(r *wire.Response, err error) {
			if err == nil {
				s.Leads = describedQuorum(r.Body) != nil
				r.Release()
			}
			done(s, err)
		})
	})
}

// probeRequest is an inquiry without a candidate. Every controller rejects it before it acts on it.
func probeRequest(cluster *string) kmsg.Request {
	p := kmsg.NewVoteRequestTopicPartition()
	p.CandidateID, p.PreVote = none, true
	p.UnknownTags.Set(inquiryTag, []byte{1})
	t := kmsg.NewVoteRequestTopic()
	t.Topic, t.Partitions = metadataTopic, append(t.Partitions, p)
	r := kmsg.NewPtrVoteRequest()
	r.Version, r.ClusterID, r.VoterID, r.Topics = -1, cluster, none, append(r.Topics, t)
	return r
}

// tagVoteResponse adds the tagged fields to the response to p.
func (n *Node) tagVoteResponse(p *kmsg.VoteRequestTopicPartition,
	a *kmsg.VoteResponseTopicPartition) {
	if isInquiry(p) && p.CandidateID == none {
		b := appendSnapshotID(binary.BigEndian.AppendUint32(nil, uint32(n.cfg.NodeID)), n.promised())
		votes := byte(0)
		if n.isVoter && !n.onProbation() {
			votes = 1
		}
		a.UnknownTags.Set(standingTag, append(b, votes))
		n.tagProcess(&a.UnknownTags)
		tagOrigin(&a.UnknownTags, n.history.lineage.origin)
	}
	if a.VoteGranted && p.PreVote && p.LastOffset > 0 && n.probation.lacksWitnesses(p) {
		a.UnknownTags.Set(forgottenTag, []byte{1})
	}
}

func readStanding(resp *kmsg.VoteResponse) (Standing, error) {
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return Standing{}, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return Standing{}, kerr.InvalidRequest
	}
	p := &resp.Topics[0].Partitions[0]
	s := Standing{NodeID: none, Epoch: p.LeaderEpoch,
		LeaderAddr: nodeAt(resp.NodeEndpoints, p.LeaderID, voteNode)}
	if b := tagged.Find(&p.UnknownTags, standingTag); len(b) == standingSize {
		s.NodeID, s.End, s.Votes = int32(binary.BigEndian.Uint32(b)), parseSnapshotID(b[4:]), b[16] == 1
	}
	return s, nil
}

func describeRequest() *kmsg.DescribeQuorumRequest {
	t := kmsg.NewDescribeQuorumRequestTopic()
	p := kmsg.NewDescribeQuorumRequestTopicPartition()
	t.Topic, t.Partitions = metadataTopic, append(t.Partitions, p)
	r := kmsg.NewPtrDescribeQuorumRequest()
	r.Version, r.Topics = -1, append(r.Topics, t)
	return r
}

// describedQuorum returns the leader's view in a response to describeRequest, or nil.
func describedQuorum(body kmsg.Response) *kmsg.DescribeQuorumResponseTopicPartition {
	r, ok := body.(*kmsg.DescribeQuorumResponse)
	if !ok || r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil
	}
	return &r.Topics[0].Partitions[0]
}
