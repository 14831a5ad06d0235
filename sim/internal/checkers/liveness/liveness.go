// Package liveness has the checker LV: every operation that no fault affects makes progress.
//
// Progress checks that while faults last, Recovery after they have ended, and Latency in the
// healthy cluster at the end of a run. Leftovers finds work that never ends, and leaks.
package liveness

import (
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Setting is the run that the checkers watch.
type Setting struct {
	Ledger   *judge.Ledger
	World    *virtual.World
	Schedule *schedule.Schedule
	Cluster  *cluster.Cluster
	Clients  *client.Clients
	Chaos    *fault.Chaos
}
