package client

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Checks returns the ledger in which clients record their comparisons.
func (a *Clients) Checks() *judge.Ledger { return a.checks }

// Compared counts one comparison for a checker.
func (a *Clients) Compared(id judge.ID) { a.checks.Compare(id) }

// newChecks returns the clients' ledger. Clients check responses also in a run without a State.
func newChecks(s *Setting) *judge.Ledger {
	report := func(v judge.Violation) { s.Reporter.Report(v) }
	if s.State == nil {
		return judge.New(func() scheduler.Instant { return s.World.Now() }, report)
	}
	return s.State.Ledger().To(report)
}
