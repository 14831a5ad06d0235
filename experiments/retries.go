package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// retries has a producer lose its connection to the leader, and its leader, again and again.
func retries() *Experiment {
	e := &Experiment{
		Name: "retries", Varies: "the producer", Mutant: "K15", Seeds: 50,
		Question: "Do a producer's retries duplicate records?",
		Columns:  []Column{refused("errors", 0), again("duplicates", 0), lost("lost", 0)},
		Shape: []Claim{
			{"Without idempotence, some records are written twice.", func(t *Table) bool {
				return t.At("is not idempotent", "duplicates") > 0
			}},
			{"With enable.idempotence=true, none is.", func(t *Table) bool {
				return t.At("is idempotent", "duplicates") == 0
			}},
		},
	}
	for _, idempotent := range []bool{false, true} {
		name := "is not idempotent"
		if idempotent {
			name = "is idempotent"
		}
		e.add(name, func(p *Plan) {
			p.Options.Cluster.MaxLinkDelay = 5 * time.Millisecond // as between zones
			w := p.write(acksAll)
			w.Idempotent, w.Interval = idempotent, 5*time.Millisecond
			for i := range 20 {
				p.strike(sim.Reset, time.Duration(1+i)*time.Second, time.Millisecond,
					"p0").Peer = leader
			}
			p.strike(sim.Kill, 22*time.Second, 5*time.Second, leader)
		})
	}
	return e
}
