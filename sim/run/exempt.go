package run

import "github.com/lockstep/lockstep/sim/internal/checks"

// exempt counts an exemption if it applies, and returns applies.
func (j *judge) exempt(x checks.Exemption, applies bool) bool {
	return j.state.Exemptions().If(x, applies)
}
