package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// slowestOrMajority has one follower of two be far away, or stand still.
func slowestOrMajority() *Experiment {
	with := func(trouble func(p *Plan)) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Cluster.ReplicaLag = 10 * time.Second
			p.write(acksAll)
			trouble(p)
		}
	}
	away := func(d time.Duration) func(p *Plan) {
		return with(func(p *Plan) {
			p.strikeAt(sim.Delay, 0, 30*time.Second, "n3").Size = d.Microseconds()
		})
	}
	return &Experiment{
		Name: "slowest-or-majority", Varies: "one follower of two", Mutant: "M15",
		Question: "Does a write with acks=all wait for a majority, or for the slowest replica?",
		Cases: []Case{
			{"is as near as the other", with(func(*Plan) {})},
			{"is up to 20 ms away", away(20 * time.Millisecond)},
			{"is up to 100 ms away", away(100 * time.Millisecond)},
			{"stands still", with(func(p *Plan) { // wording: a released case name
				p.strike(sim.Pause, 2*time.Second, 25*time.Second, "n3")
			})},
		},
		Columns: []Column{p50("p50 (ms)", 0), p99("p99 (ms)", 0),
			unavailable("writes wait (s)", 0)},
		Shape: []Claim{
			{"It waits for the slowest replica in the ISR: one distant follower sets the latency.",
				func(t *Table) bool {
					near, far := t.At("is up to 20 ms away", "p50 (ms)"),
						t.At("is up to 100 ms away", "p50 (ms)")
					return near > 5*t.At("is as near as the other", "p50 (ms)") && far > 3*near
				}},
			{"A frozen follower blocks writes until it leaves the ISR, after " +
				"replica.lag.time.max.ms (10 s) or the session timeout (9 s).",
				func(t *Table) bool {
					wait := t.At("stands still", "writes wait (s)") // wording: a released case name
					return wait > 6 && wait < 16
				}},
		},
	}
}
