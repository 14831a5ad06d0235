package check

import "github.com/lockstep/lockstep/sim/internal/checks"

// Counter returns how often each checker has compared something in this run. It is nil if the run
// has no checkers.
func (s *State) Counter() *checks.Counter {
	if s == nil {
		return nil
	}
	return &s.counter
}

// compared counts one comparison. A check calls it after its exemptions, whatever the result is.
func (s *State) compared(id checks.ID) { s.counter[id]++ }

func (h *History) compared(id checks.ID) { h.state.Counter().Count(id) }
