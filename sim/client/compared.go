package client

import "github.com/lockstep/lockstep/sim/internal/checks"

// Compared counts one comparison that a client, a fault or the run has made for a checker.
func (a *Clients) Compared(id checks.ID) { a.state.Counter().Count(id) }
