package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// lastReplicaStanding shuts both followers down, and then takes the power from the leader, which is
// the last in the ISR.
func lastReplicaStanding() *Experiment {
	const wait = "writes wait (s)"
	e := &Experiment{
		Name: "last-replica-standing", Varies: "eligible leader replicas (KIP-966)", Mutant: "M24",
		Seeds: 50,
		Question: "The last replica in the ISR loses power. Which replica becomes leader, and " +
			"what is lost?",
		Columns: []Column{lost("lost", 0), unavailable(wait, 0)},
		Shape: []Claim{
			{"With eligible leader replicas no record is lost: a replica that shut down cleanly " +
				"has every committed record and becomes leader.", func(t *Table) bool {
				return t.At("are kept", "lost") == 0
			}},
			{"Without them the last ISR member becomes leader, and has lost what it had not " +
				"fsynced.",
				func(t *Table) bool {
					return t.At("are not kept", "lost") > 0
				}},
		},
	}
	for _, kept := range []bool{true, false} {
		name := map[bool]string{true: "are kept", false: "are not kept"}[kept]
		e.add(name, func(p *Plan) {
			if !kept {
				p.Options.Cluster.Metadata = 22 // 4.0-IV0, before they came
			}
			p.Options.For = 50 * time.Second
			p.write(acksAll)
			p.strike(sim.CleanRestart, 5*time.Second, 25*time.Second, "n2")
			p.strike(sim.CleanRestart, 5*time.Second, 25*time.Second, "n3")
			p.strike(sim.PowerLoss, 8*time.Second, 12*time.Second, "n1")
		})
	}
	return e
}
