package raft

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// WouldLoseQuorum reports why the quorum would have no majority if this node stopped now. The
// reason is empty if it would keep one. A quorum of one or two voters does not count: every
// restart interrupts it. A follower asks the leader, and done may run at once.
func (n *Node) WouldLoseQuorum(done func(reason string)) {
	leader, _ := n.LeaderAndEpoch()
	switch at := n.peer(leader); {
	case n.gone || !n.isVoter || len(n.voters) < 3:
		done("")
	case at == nil || !n.hasQuorum():
		done("the metadata quorum has no leader that this voter can reach")
	case leader == n.cfg.NodeID:
		done(n.majorityWithoutSelf(describedQuorum(n.onDescribeQuorum(describeRequest()))))
	default:
		n.peers.send(at.Addr, describeRequest(), n.cfg.RequestTimeout, func(r reply, err error) {
			var q *kmsg.DescribeQuorumResponseTopicPartition
			if err == nil {
				defer r.release()
				q = describedQuorum(r.body)
			}
			done(n.majorityWithoutSelf(q))
		})
	}
}

// majorityWithoutSelf counts the other voters that were caught up within two long polls, by the
// leader's clock.
func (n *Node) majorityWithoutSelf(q *kmsg.DescribeQuorumResponseTopicPartition) (reason string) {
	if q == nil {
		return "the leader of the metadata quorum did not report on its voters"
	}
	var now int64
	for _, v := range q.CurrentVoters {
		now = max(now, v.LastFetchTimestamp)
	}
	var lagging []int32
	left := 0
	for _, v := range q.CurrentVoters {
		switch {
		case v.ReplicaID == n.cfg.NodeID:
		case v.LastCaughtUpTimestamp >= 0 &&
			now-v.LastCaughtUpTimestamp <= 2*n.cfg.FetchMaxWait.Milliseconds():
			left++
		default:
			lagging = append(lagging, v.ReplicaID)
		}
	}
	if needed := majority(len(q.CurrentVoters)); left < needed {
		return fmt.Sprintf("the metadata quorum would have %d of %d voters, and needs %d; down or "+
			"lagging: %s", left, len(q.CurrentVoters), needed, event.IDs(lagging))
	}
	return ""
}
