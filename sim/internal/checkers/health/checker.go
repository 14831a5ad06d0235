// Package health checks that the cluster is healthy after all faults have ended (LV).
package health

import (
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
	return &Checker{Cluster: model, ledger: l}
}
