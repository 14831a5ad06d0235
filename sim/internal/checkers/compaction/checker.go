// Package compaction checks what a cleaner removes from a log (I11), and that it changes no record
// (I34).
package compaction

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

const none = logmodel.None

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger     *judge.Ledger
	tombstones tombstones
	removable  map[*logmodel.Replica]int64 // when its last compaction began; see removable.go
	leftBehind map[*logmodel.Replica]int64 // see noteAssignment
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l, removable: map[*logmodel.Replica]int64{}}
	c.leftBehind = map[*logmodel.Replica]int64{}
	c.tombstones.left = map[cleanedBatch][]int64{}
	c.tombstones.removed = map[*logmodel.Replica]map[int64]bool{}
	on := &model.On
	logmodel.Add(&on.After[event.BatchRetained], c.checkRetainedBatch)
	logmodel.Add(&on.After[event.CleaningBegan], c.noteRemovable)
	logmodel.Add(&on.Registered, c.noteAssignment)
	logmodel.Add(&on.After[event.Truncated], c.onTruncated)
	logmodel.Add(&on.Before[event.ReplicaRemoved], func(r *logmodel.Replica, _ *event.Event) {
		delete(c.leftBehind, r)
	})
	logmodel.Add(&on.Replacing, c.checkReplacement)
	logmodel.Add(&on.Cleaning, c.checkCleaned)
	logmodel.Add(&on.Recovering, c.checkInterrupted)
	logmodel.Add(&on.After[event.SegmentsReplaced], c.onSegmentsReplaced)
	for _, kind := range []event.Kind{event.Truncated, event.Recovered} {
		logmodel.Add(&on.After[kind], func(r *logmodel.Replica, _ *event.Event) {
			c.tombstones.forgetFrom(r, r.End)
		})
	}
	// A repair's copy is as compacted as its source, so it may have values that this log had removed.
	logmodel.Add(&on.After[event.RecordsRepaired], func(r *logmodel.Replica, e *event.Event) {
		c.tombstones.forgetFrom(r, e.Offset)
	})
	logmodel.Add(&on.Opened, c.onOpened)
	logmodel.Add(&on.Audit, c.checkDeletedValues)
	return c
}
