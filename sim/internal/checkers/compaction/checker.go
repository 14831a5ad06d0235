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
	ledger *judge.Ledger
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l}
	on := &model.On
	on.After[event.BatchRetained].Add(c.checkRetainedBatch)
	on.Replacing.Add(c.checkReplacement)
	on.Cleaning.Add(c.checkCleaned)
	on.Recovering.Add(c.checkInterrupted)
	return c
}
