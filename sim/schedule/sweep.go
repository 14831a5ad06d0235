package schedule

import (
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// sweepRequests is about how many requests the sweep sends in a run without faults.
const sweepRequests = 250

// drawSweep gives some seeds the client that sends every API in every version. It prefers seeds with
// an authorizer, where some of its requests are denied.
func (o *Options) drawSweep(seed uint64) {
	oneIn := 12
	if o.Cluster.Guests > 0 {
		oneIn = 4
	}
	if virtual.Rand(seed, "options/sweep").IntN(oneIn) == 0 {
		o.Cluster.Sweep = (o.For / sweepRequests).Truncate(time.Millisecond)
	}
}
