package raft

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// restartPoll is the pause between two requests of a restartCheck.
	restartPoll = 50 * time.Millisecond
	// rejoinWait is how long two voters expect a removed third one to return. A controller with a
	// new disk first removes its old directory, and adds the new one seconds later.
	rejoinWait = 30 * time.Second
)

type quorumReport = kmsg.DescribeQuorumResponseTopicPartition

// WouldLoseQuorum reports why the quorum would have no majority if this node stopped now. The
// reason is empty if it would keep one. A quorum of one or two voters does not count, because every
// restart interrupts it, unless a third voter has just been removed.
//
// The check waits for the other voters' next fetches, for at most two long polls. An earlier fetch
// may be from a voter that has just stopped or lost its disk. done may also run at once.
func (n *Node) WouldLoseQuorum(done func(reason string)) {
	c := &restartCheck{n: n, done: done, deadline: n.env.Loop.Now().Add(2 * n.cfg.FetchMaxWait)}
	c.ask()
}

// restartCheck is one call of WouldLoseQuorum.
type restartCheck struct {
	n        *Node
	done     func(reason string)
	deadline scheduler.Instant
	epoch    int32 // of the leader whose clock gave beganMs; 0 before the first report
	beganMs  int64
}

func (c *restartCheck) ask() {
	n := c.n
	leader, _ := n.LeaderAndEpoch()
	switch at := n.peer(leader); {
	case n.gone || !n.isVoter:
		c.done("")
	case len(n.voters) == 2 && n.env.Loop.Now() < n.rejoinUntil:
		c.done(fmt.Sprintf("the metadata quorum has only 2 voters; the third was removed less than "+
			"%s ago, and may rejoin with a new disk", rejoinWait))
	case len(n.voters) < 3:
		c.done("")
	case at == nil || !n.hasQuorum():
		c.done("the metadata quorum has no leader that this voter can reach")
	case leader == n.cfg.NodeID:
		c.onReport(describedQuorum(n.onDescribeQuorum(describeRequest())))
	default:
		n.peers.send(at.Addr, describeRequest(), n.cfg.RequestTimeout, func(r reply, err error) {
			var q *quorumReport
			if err == nil {
				defer r.release()
				q = describedQuorum(r.body)
			}
			c.onReport(q)
		})
	}
}

func (c *restartCheck) onReport(q *quorumReport) {
	n := c.n
	if q == nil {
		c.done("the leader of the metadata quorum did not report on its voters")
		return
	}
	recently := reportTime(q) - 2*n.cfg.FetchMaxWait.Milliseconds()
	if reason := n.majorityWithoutSelf(q, recently); reason != "" {
		c.done(reason)
		return
	}
	if c.epoch != q.LeaderEpoch {
		c.epoch, c.beganMs = q.LeaderEpoch, reportTime(q)
	}
	reason := n.majorityWithoutSelf(q, c.beganMs)
	if reason == "" || n.env.Loop.Now() >= c.deadline {
		c.done(reason)
		return
	}
	n.env.Loop.AfterFunc(restartPoll, c.ask)
}

// reportTime returns the leader's clock, which the leader reports as its own last fetch.
func reportTime(q *quorumReport) (ms int64) {
	for _, r := range slices.Concat(q.CurrentVoters, q.Observers) {
		if r.ReplicaID == q.LeaderID {
			ms = max(ms, r.LastFetchTimestamp)
		}
	}
	return ms
}

// majorityWithoutSelf counts the other voters that were caught up after a time of the leader.
func (n *Node) majorityWithoutSelf(q *quorumReport, afterMs int64) (reason string) {
	var lagging []int32
	left := 0
	for _, v := range q.CurrentVoters {
		switch {
		case v.ReplicaID == n.cfg.NodeID:
		case v.LastCaughtUpTimestamp >= 0 && v.LastCaughtUpTimestamp > afterMs:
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
