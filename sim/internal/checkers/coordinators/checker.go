// Package coordinators follows the committed records of the coordinators' internal topics. It
// checks those of groups (I28) and share-partitions (I29), a coordinator's state (I30), and a group
// coordinator's responses (I31).
//
// After a loss that the configuration allows, the checkers continue from the remaining records.
// They excuse only the commits, assignments, share group offsets and dead letters that the loss
// concerns.
package coordinators

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger *judge.Ledger

	logs       []*CoordinatorLog // by the partition's handle; nil for other partitions
	shares     map[coordlog.ShareKey]*ShareLog
	watched    map[string]bool
	deletions  map[deleter]deletion // the last one, which need not be committed
	topicNames map[string]string    // by topic id
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{
		Cluster: model, ledger: l, shares: map[coordlog.ShareKey]*ShareLog{},
		watched: map[string]bool{}, topicNames: map[string]string{},
		deletions: map[deleter]deletion{},
	}
	for _, kind := range []event.Kind{
		event.Appended, event.BatchRetained, event.SegmentsReplaced, event.LogStartMoved,
		event.HighWatermark, event.BecameLeader, event.CoordinatorLoaded,
	} {
		logmodel.Add(&model.On.After[kind], c.observeCoordinatorLog)
	}
	logmodel.Add(&model.On.Event, c.noteDeletion)
	logmodel.Add(&model.On.Audit, c.auditCoordinator)
	return c
}
