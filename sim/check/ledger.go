package check

import "github.com/lockstep/lockstep/sim/internal/judge"

// Ledger returns the record of what the run has checked. It is nil if the run has no checkers.
func (s *State) Ledger() *judge.Ledger {
	if s == nil {
		return nil
	}
	return s.ledger
}

// Counter returns how often each checker has compared something in this run. It is nil if the run
// has no checkers.
func (s *State) Counter() *judge.Counter {
	if s == nil {
		return nil
	}
	return s.ledger.Counter()
}

// Exemptions returns the exemptions that this run has used. It is nil if the run has no checkers.
func (s *State) Exemptions() *judge.Exemptions {
	if s == nil {
		return nil
	}
	return s.ledger.Exemptions()
}

func (s *State) compared(id judge.ID) { s.ledger.Compare(id) }

func (h *History) compared(id judge.ID) { h.excuses.Compare(id) }

func (s *State) exempt(x judge.Waiver, applies bool) bool {
	return applies && (s == nil || s.ledger.WaivesAll(x, true))
}

type excuser struct{ *judge.Ledger }

func (e excuser) take(x Excuse) bool { return e.WaivesAll(judge.Waiver(x), true) }

func (e excuser) takeIf(x Excuse, applies bool) bool { return applies && e.take(x) }
