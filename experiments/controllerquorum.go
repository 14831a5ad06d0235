package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// controllerQuorum kills some of the controllers for 20 s, and then perhaps the partition's leader.
func controllerQuorum() *Experiment {
	const wait, dies = "writes wait (s)", "%d of %d, and the leader dies"
	e := &Experiment{
		Name: "controller-quorum", Varies: "controllers down", Mutant: "K17", Seeds: 30,
		Question: "How many controllers can fail before clients notice?",
		Columns:  []Column{unavailable(wait, 0), lost("lost", 0)},
		Shape: []Claim{
			{"Partition leaders keep serving without an active controller.", func(t *Table) bool {
				return t.At("2 of 3", wait) < 1 && t.At("1 of 1", wait) < 1
			}},
			{"While a majority of the controllers is up, a failed leader is replaced after the " +
				"session timeout.",
				func(t *Table) bool {
					return t.At("1 of 3, and the leader dies", wait) < 14 &&
						t.At("2 of 5, and the leader dies", wait) < 14
				}},
			{"Without a majority, no leader is elected until the controllers return.",
				func(t *Table) bool {
					return t.At("1 of 1, and the leader dies", wait) > 18 &&
						t.At("2 of 3, and the leader dies", wait) > 18 &&
						t.At("3 of 5, and the leader dies", wait) > 18
				}},
			{"A fourth controller adds nothing: two of four are no majority.", func(t *Table) bool {
				return t.At("2 of 4, and the leader dies", wait) > 18
			}},
		},
	}
	down := func(failed, of int, leaderDies bool) func(p *Plan) {
		return func(p *Plan) {
			p.Options.For = 40 * time.Second
			p.Options.Cluster.Voters = of
			p.write(acksAll)
			for i := range failed {
				p.strikeAt(sim.Kill, 2*time.Second, 20*time.Second, fmt.Sprintf("n%d", 101+i))
			}
			if leaderDies {
				p.strike(sim.Kill, 4*time.Second, 34*time.Second, leader)
			}
		}
	}
	for _, c := range [][2]int{{1, 1}, {2, 3}} {
		e.add(fmt.Sprintf("%d of %d", c[0], c[1]), down(c[0], c[1], false))
	}
	for _, c := range [][2]int{{1, 1}, {1, 3}, {2, 3}, {2, 4}, {2, 5}, {3, 5}} {
		e.add(fmt.Sprintf(dies, c[0], c[1]), down(c[0], c[1], true))
	}
	return e
}
