// Package tiered checks tiered storage: local deletions (I39), copies (I40), remote deletions
// (I41), fetches (I42), the work of a healthy cluster (I43), and elections (I49).
//
// The checkers follow the committed records of __remote_log_metadata and each change of the bucket.
// The model of a replica has the batches of both tiers. So I4, I7 and I8 compare a follower that
// starts after a remote segment with the whole log, and I14 counts each byte once.
//
// After the heal, every consumer reads all partitions again from the log start, and the cluster
// must finish its copies and deletions. I43 needs a task interval of at most an eighth of the time
// to settle, and checks local retention only if retention.check is that short too.
package tiered

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger *judge.Ledger
	remote *remote // nil in a run without tiered storage
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l}
	on := &model.On
	logmodel.Add(&on.After[event.Appended], c.observeRemoteMetadata)
	logmodel.Add(&on.After[event.HighWatermark], c.observeRemoteMetadata)
	logmodel.Add(&on.Before[event.LocalStartMoved], c.checkLocalStartMove)
	logmodel.Add(&on.Before[event.LocalStartMoved], c.checkDeletedWasRead)
	logmodel.Add(&on.Before[event.RemoteStateRestored], c.checkRestorePoint)
	logmodel.Add(&on.After[event.RemoteStateRestored], c.checkRestored)
	logmodel.Add(&on.AfterNode[event.PartitionChanged], c.noteElection)
	logmodel.Add(&on.After[event.RemoteLogResumed], c.noteResumed)
	logmodel.Add(&on.Elected, c.checkElected)
	logmodel.Add(&on.LogStartMoving, c.allowTieredStart)
	logmodel.Add(&on.LogStartChanged, c.checkLocalStart)
	logmodel.Add(&on.Opened, logmodel.UnlessSpared(l, judge.I39, c.checkOpened))
	logmodel.Add(&on.LeaderOpen, func(r *logmodel.Replica, log inspect.Replica) {
		c.checkTieredStart(r, log.LogStartOffset(), "became leader")
	})
	logmodel.Add(&on.Audit, c.checkLocalStart)
	return c
}
