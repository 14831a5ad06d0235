package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// replicationFactor takes away some of three replicas at once, with their disks.
func replicationFactor() *Experiment {
	gone := func(targets ...string) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Cluster.Session = 3 * time.Second
			p.write(acksAll)
			for _, target := range targets {
				p.strikeAt(sim.WipedDisk, 5*time.Second, 20*time.Second, target)
			}
		}
	}
	return &Experiment{
		Name: "replication-factor", Varies: "disks lost of three", Mutant: "M24",
		Question: "Brokers fail and lose their disks. How many failures do availability and " +
			"durability survive?",
		Cases: []Case{
			{"one", gone("n1")}, {"two", gone("n1", "n2")}, {"three", gone("n1", "n2", "n3")},
		},
		Columns: []Column{unavailable("writes wait (s)", 0), unread("reads wait (s)", 0),
			lost("lost", 0)},
		Shape: []Claim{
			{"Writes survive the replication factor minus min.insync.replicas: one failure.",
				func(t *Table) bool {
					return t.At("one", "writes wait (s)") < 10 &&
						t.At("two", "writes wait (s)") > 19
				}},
			{"Records survive as long as one in-sync replica does: two failures if the ISR was " +
				"full.", func(t *Table) bool {
				return t.At("two", "lost") == 0 && t.At("three", "lost") > 0
			}},
		},
	}
}
