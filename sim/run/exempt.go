package run

import "github.com/lockstep/lockstep/sim/internal/judge"

// exempt counts an exemption if it applies, and returns applies.
func (j *monitor) exempt(x judge.Waiver, applies bool) bool { return j.ledger.WaivesAll(x, applies) }
