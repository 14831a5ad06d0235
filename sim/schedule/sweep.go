package schedule

import (
	"math/rand/v2"
	"time"
)

// sweepPauses is how many of the sweep's pauses fit into the main phase. The sweep sends fewer
// requests, because it waits for each response.
const sweepPauses = 1200

// drawSweep gives some short seeds the client that sends every API in every version. It prefers
// seeds with an authorizer, where some of its requests are denied.
func (o *Options) drawSweep(r *rand.Rand) {
	oneIn := 16
	if o.Cluster.Guests > 0 {
		oneIn = 5
	}
	isCheap := o.For <= 15*time.Second && !o.HasQuotas() // a quota needs its producer's full rate
	if r.IntN(oneIn) > 0 || !isCheap {
		return
	}
	o.Cluster.Sweep = (o.For / sweepPauses).Truncate(time.Microsecond)
	o.Thin(200 * time.Millisecond) // pays for the sweep
}

// drawReadSweep adds some twenty reads of the run's own topics, groups and transactions. They need
// no scratch resources or settings, so any seed can afford them.
func (o *Options) drawReadSweep(*rand.Rand) {
	o.Cluster.ReadSweep = (o.For / 24).Truncate(time.Microsecond)
}
