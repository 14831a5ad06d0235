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
	logmodel.Add(&on.Before[event.RaftBecame], c.checkRole)
	logmodel.Add(&on.Before[event.RaftVoted], c.checkVote)
	logmodel.Add(&on.Before[event.RaftVoters], c.checkReportedVoters)
	logmodel.Add(&on.Before[event.RaftHighWatermark], c.checkHighWatermarkRises)
	logmodel.Add(&on.After[event.RaftHighWatermark], c.checkHighWatermark)
	logmodel.Add(&on.After[event.RaftTruncated], c.checkTruncation)
	logmodel.Add(&on.After[event.SnapshotLoaded], c.checkSnapshotContinued)
	logmodel.Add(&on.After[event.Appended], c.onMetadataAppended)
	logmodel.Add(&on.VotersChanging, c.checkChange)
	logmodel.Add(&on.AfterNode[event.ControllerActive], c.onControllerActive)
	logmodel.Add(&on.AfterNode[event.MetadataApplied], c.onMetadataApplied)
	logmodel.Add(&on.ImageCommitted, c.checkFeatures)
	for _, kind := range []event.Kind{event.ReplicaRemoved, event.LogSetAside, event.BecameFollower} {
		logmodel.Add(&on.Before[kind], c.onStrayEvent)
	}
	logmodel.Add(&on.Audit, c.checkStrays)
	return c
}
