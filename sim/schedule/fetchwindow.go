package schedule

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
)

// fetchWindow lets the followers of most seeds keep several fetches in flight. Simulated links are
// mostly too fast for that, so half of these seeds lower the round trip that gets a window.
func (d *drawing) fetchWindow(r *rand.Rand) {
	o := &d.Options
	if r.IntN(8) > 0 {
		o.setUnlessGiven(config.KeyFetchPipelining, "true")
	}
	if o.Property(config.KeyFetchPipelining) == "true" && r.IntN(2) == 0 {
		spacing := []int{1, 10, 50}[r.IntN(3)]
		o.Thresholds = append(o.Thresholds,
			buggify.Threshold{Name: "replica/window-spacing-us", Value: spacing})
	}
}

// distantBurst puts the brokers apart, and adds a producer that writes many times in each round trip
// for two seconds. Several responses with records are then in flight when a fault begins.
func (d *drawing) distantBurst(r *rand.Rand) {
	const interval, length = 5 * time.Millisecond, 2 * time.Second
	o := &d.Options
	o.Cluster.Racks = o.Cluster.Brokers
	o.Cluster.Distances = []Distance{{RTT: pickMillis(r, 10, 60, 60)}}
	// A simulated client's timeout includes its reconnect backoff of up to a second, and the dial.
	o.Cluster.RequestTimeout = max(o.Cluster.RequestTimeout, 2*time.Second)
	burst := plainProducer()
	burst.Acks, burst.Idempotent, burst.Interval = 1, false, interval
	first := r.IntN(int(max(o.For-length, interval) / interval))
	burst.Keep = fmt.Sprintf("%d-%d", first, first+int(length/interval))
	o.Producers = append(o.Producers, burst)
}
