package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// acksLevels has the leader lose its power while a producer writes.
func acksLevels() *Experiment {
	e := &Experiment{
		Name: "acks", Varies: "acks", Mutant: "K15", Quick: 8,
		Question: "The leader loses power. What does each acks setting cost, and what does it " +
			"save?",
		Columns: []Column{p50("p50 (ms)", 0), lost("lost", 0), unavailable("writes wait (s)", 0)},
		Shape: []Claim{
			{"Latency rises from acks=0 to acks=1 to acks=all.", func(t *Table) bool {
				return t.At("0", "p50 (ms)") < t.At("1", "p50 (ms)") &&
					t.At("1", "p50 (ms)") < t.At("all", "p50 (ms)")
			}},
			{"acks=0 loses the most records, acks=1 a few, and acks=all none.",
				func(t *Table) bool {
					return t.At("0", "lost") > 3*t.At("1", "lost") && t.At("1", "lost") > 0 &&
						t.At("all", "lost") == 0
				}},
		},
	}
	for _, acks := range []int{acksNone, acksOne, acksAll} {
		e.add(acksName(acks), func(p *Plan) {
			w := p.write(acks)
			w.Interval, w.Records = 5*time.Millisecond, 20
			p.Options.For = 15 * time.Second
			p.Options.Cluster.MaxLinkDelay = 5 * time.Millisecond // as between zones
			p.strike(sim.PowerLoss, 2*time.Second, 12*time.Second, leader)
		})
	}
	return e
}
