// Package localstorage checks one replica's log: its leader epoch cache (I4), its recovery and
// files (I13), its retention (I14), and DeleteRecords (I35).
package localstorage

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
	ledger    *judge.Ledger
	deletions *deletions // nil in a run without DeleteRecords

	shortened map[*logmodel.Replica]bool // and not written to after that
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l, shortened: map[*logmodel.Replica]bool{}}
	model.Ignores = func(p *logmodel.Partition) bool {
		return l.WaivesAll(judge.TopicDeleted, p.Deleted)
	}
	on := &model.On
	logmodel.Add(&on.Appending, c.checkAppendEpoch)
	logmodel.Add(&on.EpochsChanged, logmodel.UnlessSpared(l, judge.I4, c.checkEpochs))
	logmodel.Add(&on.LogStartMoving, c.checkRetention)
	logmodel.Add(&on.Before[event.CopyExpired], c.checkExpiredCopy)
	logmodel.Add(&on.LogStartChanged, c.checkLogStart)
	logmodel.Add(&on.Crashing, c.checkCleanMark)
	logmodel.Add(&on.PowerLost, c.checkFlushed)
	logmodel.Add(&on.PowerLost, c.checkFirstSnapshot)
	logmodel.Add(&on.Recovering, logmodel.UnlessSpared(l, judge.I13, c.checkRecovery))
	logmodel.Add(&on.After[event.Truncated], c.onShortened)
	logmodel.Add(&on.After[event.Recovered], c.onShortened)
	logmodel.Add(&on.After[event.Written], logmodel.UnlessSpared(l, judge.I13, c.checkCheckpoints))
	logmodel.Add(&on.After[event.SegmentsReplaced], c.checkSwap)
	logmodel.Add(&on.Opened, func(r *logmodel.Replica, log inspect.Replica) {
		if r.Partition.Tier != nil && !r.IsSpared(l, judge.I14) {
			c.checkFirstSegment(r, log)
		}
	})
	logmodel.Add(&on.Audit, c.audit)
	return c
}

func (c *Checker) audit(r *logmodel.Replica, log inspect.Replica) {
	if !c.ledger.Waives(judge.I13, judge.FilesChanging, log.IsTruncating()) {
		c.checkFiles(r)
	}
	c.checkLogStart(r, log)
	c.checkFirstSegment(r, log)
	c.checkEpochs(r, log)
}
