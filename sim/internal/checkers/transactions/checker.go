// Package transactions checks the last stable offset (I7), and the transaction coordinators'
// decisions and markers (I9).
package transactions

import (
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// Checker has the package's checkers for one run.
type Checker struct {
	*logmodel.Cluster
	ledger *judge.Ledger
}

// New starts the checkers.
func New(l *judge.Ledger, model *logmodel.Cluster) *Checker {
	c := &Checker{Cluster: model, ledger: l}
	on := &model.On
	logmodel.Add(&on.HighWatermarkMoved, c.checkStable)
	logmodel.Add(&on.Opened, func(r *logmodel.Replica, _ inspect.Replica) { c.checkStable(r) })
	logmodel.Add(&on.Deciding, c.checkDecision)
	logmodel.Add(&on.TxnEnded, c.checkDecided)
	return c
}
