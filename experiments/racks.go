package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// racks has six brokers in three racks: n1 and n4, n2 and n5, n3 and n6. Each rack also has a
// controller. The first rack loses its power.
func racks() *Experiment {
	placed := func(replicas string) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Cluster.Brokers, p.Options.Cluster.Racks = 6, 3
			p.Options.Topics[0].Replicas = replicas
			p.write(acksAll)
			for _, node := range []string{"n1", "n4", "n101"} {
				p.strikeAt(sim.PowerLoss, 3*time.Second, 25*time.Second, node)
			}
		}
	}
	const wait = "writes wait (s)"
	return &Experiment{
		Name: "racks", Varies: "three replicas are in", Mutant: "K17", Seeds: 50,
		Question: "A rack with two brokers and a controller loses power. Does replica placement " +
			"matter?",
		Cases: []Case{
			{"three racks", placed("1,2,3")},
			{"two racks, two in the one that fails", placed("1,4,2")},
		},
		Columns: []Column{unavailable(wait, 0), unread("reads wait (s)", 0), lost("lost", 0)},
		Shape: []Claim{
			{"With one replica per rack, writes resume after the failover.", func(t *Table) bool {
				return t.At("three racks", wait) < 18
			}},
			{"With two replicas in the failed rack, writes with acks=all stop until it returns.",
				func(t *Table) bool {
					return t.At("two racks, two in the one that fails", wait) > 20
				}},
		},
	}
}
