package tier

import (
	"slices"

	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// A replica that copied a compacted log knows only lower bounds of where the leader epochs start,
// and may lack epochs. It cannot match the segments that a replica with better bounds has copied.
//
//  1. A has epoch 1 in [0, 40) and epoch 2 from 40 on. Its cleaner removes [15, 45).
//  2. B copies that log, and notes that epoch 2 starts at 15.
//  3. The topic becomes tiered. C, which has all records, leads and copies [15, 30) of epoch 1.
//  4. B's view has a hole there, so B deletes no local segment after it.
//
// The epoch checkpoint of a later segment that B does share has the better bounds.

// epochRefinement is the state of a replica's downloads of epoch checkpoints.
type epochRefinement struct {
	isRunning bool
	source    *segment // of the last checkpoint that was merged or is unusable
}

// refineEpochs improves the log's epochs if a finished segment lies in a hole of the view.
func (t *partition) refineEpochs() {
	s := t.segmentAfterHole()
	if s == nil || s == t.refinement.source || t.refinement.isRunning {
		return
	}
	t.refinement.isRunning = true
	r := t.role
	t.m.store.getIndexes(s, func(x remotelog.Indexes, err error) {
		t.refinement.isRunning = false
		if r != t.role || err != nil && !isOfObject(err) {
			return // the next tick tries again
		}
		if log := t.log(); err == nil &&
			!log.RefineEpochs(x.Epochs, sharedEnd(s, log.Epochs(), log.LogEndOffset())) {
			return
		}
		t.refinement.source = s
		t.runTasks()
		t.wake()
	})
}

// segmentAfterHole returns the first segment of the view after the first hole that a finished
// segment might fill, or nil.
func (t *partition) segmentAfterHole() *segment {
	v := t.currentView()
	covered := t.log().LogStartOffset()
	for _, next := range v.chain {
		mayFill := func(s *segment) bool {
			return s.State == remotelog.CopyFinished && s.Start < next.Start && s.End >= covered
		}
		if covered < next.Start && slices.ContainsFunc(t.remote().segments, mayFill) {
			return next.segment
		}
		covered = next.end
	}
	return nil
}
