// Package quorum checks the KRaft quorum (I10), the metadata that nodes apply (I15), and that the
// last copy of committed metadata survives (I22).
package quorum

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger   *judge.Ledger
	images   imageHashes
	ledUntil map[int32]scheduler.Instant // by node: when it last stopped leading the quorum
	ballots  map[ballot]scheduler.Instant
	strays   []stray
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{
		Cluster: model, ledger: l, ledUntil: map[int32]scheduler.Instant{},
		ballots: map[ballot]scheduler.Instant{},
	}
	on := &model.On
	on.Before[event.RaftBecame].Add(c.checkRole)
	on.Before[event.RaftVoted].Add(c.checkVote)
	on.Before[event.RaftVoters].Add(c.checkReportedVoters)
	on.Before[event.RaftHighWatermark].Add(c.checkHighWatermarkRises)
	on.After[event.RaftHighWatermark].Add(c.checkHighWatermark)
	on.After[event.RaftTruncated].Add(c.checkTruncation)
	on.After[event.SnapshotLoaded].Add(c.checkSnapshotContinued)
	on.After[event.Appended].Add(c.onMetadataAppended)
	on.VotersChanging.Add(c.checkChange)
	on.AfterNode[event.ControllerActive].Add(c.onControllerActive)
	on.AfterNode[event.MetadataApplied].Add(c.onMetadataApplied)
	on.ImageCommitted.Add(c.checkFeatures)
	for _, kind := range []event.Kind{event.ReplicaRemoved, event.LogSetAside, event.BecameFollower} {
		on.Before[kind].Add(c.onStrayEvent)
	}
	on.Audit.Add(c.checkStrays)
	return c
}
