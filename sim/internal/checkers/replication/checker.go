// Package replication checks that committed records stay in the logs of leaders and followers (I1,
// I2, I3, I5), that throttles spare the ISR (I17), that the last copy of a committed record
// survives (I21), and that fetch sessions omit no news (I50).
package replication

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger *judge.Ledger
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l}
	on := &model.On
	logmodel.Add(&on.Before[event.BecameLeader], func(r *logmodel.Replica, _ *event.Event) {
		if len(r.Partition.Unclean) > 0 {
			l.LeaveSafety()
		}
	})
	logmodel.Add(&on.Appending, c.checkAppend)
	logmodel.Add(&on.Disagreeing, c.onDisagreeing)
	logmodel.Add(&on.Elected, c.checkElected)
	logmodel.Add(&on.Registered, c.checkRegistration)
	logmodel.Add(&on.LeaderKnown, c.checkLeadership)
	logmodel.Add(&on.HighWatermarkMoved, c.checkLeaderHighWatermark)
	logmodel.Add(&on.Before[event.BecameLeader], c.checkOnlyLeader)
	logmodel.Add(&on.Before[event.BecameLeader], c.checkEpochRises)
	logmodel.Add(&on.Before[event.BecameFollower], c.checkEpochRises)
	logmodel.Add(&on.Before[event.Truncated], c.checkLeaderTruncates)
	logmodel.Add(&on.Before[event.Truncated],
		logmodel.UnlessSpared(l, judge.I21, c.checkTruncatedCopy))
	logmodel.Add(&on.Before[event.HighWatermark], c.checkMove)
	logmodel.Add(&on.After[event.HighWatermark], c.checkMoved)
	logmodel.Add(&on.After[event.ReplicaThrottled], c.onReplicaThrottled)
	logmodel.Add(&on.After[event.RemoteStateRestored], func(r *logmodel.Replica, e *event.Event) {
		if e.Peer != none { // checkElected compares a replica that is about to lead
			c.checkPrefix(r)
		}
	})
	logmodel.Add(&on.After[event.RaftHighWatermark], func(r *logmodel.Replica, _ *event.Event) {
		if r.Role != logmodel.Leading {
			c.checkPrefix(r)
		}
	})
	return c
}
