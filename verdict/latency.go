package verdict

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/measure"
)

// Latency is how long a write takes before the failure, in seconds. Each run gives its median.
// Runs differ in the racks of the leader and the followers.
type Latency struct {
	Text   string  `json:"text"` // for people
	Median float64 `json:"median"`
	Least  float64 `json:"least"`
	Most   float64 `json:"most"`
}

// healthyLatency is nil without distances, with acks=0, and before any run is done.
func (p *Plan) healthyLatency() *Latency {
	if s := &p.reading.Setup; len(s.Distances) == 0 || s.Producer.Acks == 0 {
		return nil
	}
	var all []time.Duration
	for t := range Offsets { // the others are about commits, not writes
		for _, j := range p.good(0, t, p.seeds) {
			all = append(all, p.outcome(j).HealthyLatency)
		}
	}
	if len(all) == 0 {
		return nil
	}
	slices.Sort(all)
	median, least, most := measure.Quantile(all, 0.5), all[0], all[len(all)-1]
	text := fmt.Sprintf("Before the failure a write takes %s (%s to %s, depending on the racks "+
		"of the leader and the followers).", moment(median), moment(least), moment(most))
	return &Latency{text, median.Seconds(), least.Seconds(), most.Seconds()}
}
