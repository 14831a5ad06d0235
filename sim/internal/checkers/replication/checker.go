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
	on.Before[event.BecameLeader].Add(func(r *logmodel.Replica, _ *event.Event) {
		if len(r.Partition.Unclean) > 0 {
			l.LeaveSafety()
		}
	})
	on.Appending.Add(c.checkAppend)
	on.Disagreeing.Add(c.onDisagreeing)
	on.Elected.Add(c.checkElected)
	on.Registered.Add(c.checkRegistration)
	on.LeaderKnown.Add(c.checkLeadership)
	on.HighWatermarkMoved.Add(c.checkLeaderHighWatermark)
	on.Before[event.BecameLeader].Add(c.checkOnlyLeader)
	on.Before[event.BecameLeader].Add(c.checkEpochRises)
	on.Before[event.BecameFollower].Add(c.checkEpochRises)
	on.Before[event.Truncated].Add(c.checkLeaderTruncates)
	on.Before[event.Truncated].Add(logmodel.UnlessSpared(l, judge.I21, c.checkTruncatedCopy))
	on.Before[event.HighWatermark].Add(c.checkMove)
	on.After[event.HighWatermark].Add(c.checkMoved)
	on.After[event.ReplicaThrottled].Add(c.onReplicaThrottled)
	on.After[event.RemoteStateRestored].Add(func(r *logmodel.Replica, e *event.Event) {
		if e.Peer != none { // checkElected compares a replica that is about to lead
			c.checkPrefix(r)
		}
	})
	on.After[event.RaftHighWatermark].Add(func(r *logmodel.Replica, _ *event.Event) {
		if r.Role != logmodel.Leading {
			c.checkPrefix(r)
		}
	})
	return c
}
