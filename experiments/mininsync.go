package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// minInsync has two replicas, and takes the follower away.
func minInsync() *Experiment {
	without := func(minISR int) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Topics[0] = topic("t0", 2, minISR)
			p.Options.Cluster.ReplicaLag = 3 * time.Second
			p.write(acksAll)
			p.write(acksOne)
			p.strike(sim.Kill, 2*time.Second, 25*time.Second, follower)
		}
	}
	return &Experiment{
		Name: "min-insync", Varies: "min.insync.replicas", Mutant: "M16",
		Question: "One of two replicas fails. Which clients can continue?",
		Cases:    []Case{{"1 of 2", without(1)}, {"2 of 2", without(2)}},
		Columns: []Column{
			unavailable("acks=all waits (s)", 0), unavailable("acks=1 waits (s)", 1),
			stale("readers are behind by (s)", 0),
		},
		Shape: []Claim{
			{"With 2 of 2, acks=all stops until the broker is back.", func(t *Table) bool {
				return t.At("2 of 2", "acks=all waits (s)") > 20 &&
					t.At("1 of 2", "acks=all waits (s)") < 12
			}},
			{"Producers with acks=1 continue.",
				func(t *Table) bool { return t.most("acks=1 waits (s)") < 1 }},
			{"With 2 of 2, consumers do not see those records: the high watermark does not " +
				"advance.", func(t *Table) bool {
				return t.At("2 of 2", "readers are behind by (s)") > 20 &&
					t.At("1 of 2", "readers are behind by (s)") < 12
			}},
		},
	}
}
