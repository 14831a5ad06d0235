package check

import "github.com/lockstep/lockstep/sim/internal/checks"

// Exemptions returns the exemptions that this run has used. It is nil if the run has no checkers.
func (s *State) Exemptions() *checks.Exemptions {
	if s == nil {
		return nil
	}
	return &s.exemptions
}

// exempt counts an exemption if it applies, and returns applies.
func (s *State) exempt(x checks.Exemption, applies bool) bool {
	return s.Exemptions().If(x, applies)
}
