// Package responses checks a leader's responses to Produce and ListOffsets (H3), and those of a
// starting node (I24).
package responses

import (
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
	return &Checker{Cluster: model, ledger: l}
}
