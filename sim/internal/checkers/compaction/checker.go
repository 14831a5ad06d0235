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
	on.After[event.BatchRetained].Add(c.checkRetainedBatch)
	on.After[event.CleaningBegan].Add(c.noteRemovable)
	on.Registered.Add(c.noteAssignment)
	on.After[event.Truncated].Add(c.onTruncated)
	on.Before[event.ReplicaRemoved].Add(func(r *logmodel.Replica, _ *event.Event) {
		delete(c.leftBehind, r)
	})
	on.Replacing.Add(c.checkReplacement)
	on.Cleaning.Add(c.checkCleaned)
	on.Recovering.Add(c.checkInterrupted)
	on.After[event.SegmentsReplaced].Add(c.onSegmentsReplaced)
	for _, kind := range []event.Kind{event.Truncated, event.Recovered} {
		on.After[kind].Add(func(r *logmodel.Replica, _ *event.Event) {
			c.tombstones.forgetFrom(r, r.End)
		})
	}
	// A repair's copy is as compacted as its source, so it may have values that this log had removed.
	on.After[event.RecordsRepaired].Add(func(r *logmodel.Replica, e *event.Event) {
		c.tombstones.forgetFrom(r, e.Offset)
	})
	on.Opened.Add(c.onOpened)
	on.Audit.Add(c.checkDeletedValues)
	return c
}
