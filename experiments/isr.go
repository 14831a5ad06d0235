package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// isrLag has a follower stand still for 2 s again and again, as a garbage collector has it.
func isrLag() *Experiment {
	e := &Experiment{
		Name: "isr", Varies: "replica.lag.time.max.ms", Mutant: "M15",
		Question: "A follower pauses for 2 s again and again. How soon should the leader remove " +
			"it from the ISR?",
		Columns: []Column{
			p50("p50 (ms)", 0), p99("p99 (ms)", 0),
			{"changes of the ISR", func(r *Run) float64 {
				return float64(r.Stats.ISRChanges)
			}, Median},
		},
		Shape: []Claim{
			{"With a short limit, the ISR shrinks and expands at each pause.", func(t *Table) bool {
				return t.At("0.5 s", "changes of the ISR") > 2*t.At("30 s", "changes of the ISR")
			}},
			{"With a long limit, writes with acks=all wait for the whole pause.",
				func(t *Table) bool {
					return t.At("30 s", "p99 (ms)") > 1500 && t.At("0.5 s", "p99 (ms)") < 1200
				}},
		},
	}
	for _, lag := range []float64{0.5, 1, 3, 30} {
		e.add(fmt.Sprintf("%g s", lag), func(p *Plan) {
			p.Options.Cluster.ReplicaLag = time.Duration(lag * float64(time.Second))
			p.Options.Cluster.FetchWait = 100 * time.Millisecond
			p.write(acksAll)
			for i := range 6 {
				p.strike(sim.Pause, time.Duration(1+4*i)*time.Second, 2*time.Second, "n3")
			}
		})
	}
	return e
}
