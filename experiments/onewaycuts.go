package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// oneWayCuts parts the nodes of a cluster into two sets, drawn by the seed, for 15 s: nothing gets
// from one to the other, or back neither. Clients reach all nodes.
func oneWayCuts() *Experiment {
	const wait = "writes wait (s)"
	e := &Experiment{
		Name: "one-way-cuts", Varies: "nodes, direction", Mutant: "K15", Seeds: 200,
		Question: "Can a partition between nodes, one-way or two-way, lose a write with acks=all " +
			"or elect two leaders in one epoch?",
		Columns: []Column{available("writes available (%)", 0), unavailable(wait, 0),
			lost("lost", 0)},
		Shape: []Claim{
			{"No partition loses an acknowledged record.",
				func(t *Table) bool { return t.most("lost") == 0 }},
			{"Both one-way and two-way partitions reduce availability.", func(t *Table) bool {
				return t.most("writes available (%)") < 95
			}},
		},
	}
	for _, n := range []int{3, 4, 5} {
		for _, both := range []bool{true, false} {
			name := "one way"
			if both {
				name = "both ways"
			}
			e.add(fmt.Sprintf("%d, %s", n, name), func(p *Plan) {
				p.Options.Cluster.Brokers, p.Options.Cluster.Combined = n, true
				p.write(acksAll)
				set := 1 + p.Rand.IntN(1<<n-2) // neither none nor all
				for a := range n {
					for b := range n {
						if set>>a&1 == 1 && set>>b&1 == 0 {
							kind := sim.PartitionOne
							if both {
								kind = sim.PartitionTwo
							}
							p.strikeAt(kind, 3*time.Second, 15*time.Second,
								fmt.Sprintf("n%d", 1+a)).Peer = fmt.Sprintf("n%d", 1+b)
						}
					}
				}
			})
		}
	}
	return e
}
