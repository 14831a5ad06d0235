// Package invariant checks what must be true and stops the broker when it is not: a dead replica
// is a liveness problem, a wrong one a lost record. Never assert on bytes from a client, a peer or
// a disk; validate those.
package invariant

import "github.com/lockstep/lockstep/internal/base/invariant"

// Costly says whether assertions that walk whole structures are on (-tags invariants).
const Costly = invariant.Costly

// Violation is what a broken assertion panics with. The simulator recovers it as a verdict; the
// daemon dies of it. Its field Text describes the broken assertion.
type Violation = invariant.Violation

// Check panics with a Violation unless ok.
func Check(ok bool, format string, args ...any) { invariant.Check(ok, format, args...) }
