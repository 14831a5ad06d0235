package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// powerLoss takes the power from one broker or from all, with and without a sync before the
// acknowledgement.
func powerLoss() *Experiment {
	out := func(flush int64, targets ...string) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Topics[0].FlushMessages = flush
			p.write(acksAll)
			for _, target := range targets {
				p.strikeAt(sim.PowerLoss, 8*time.Second, 10*time.Second, target)
			}
		}
	}
	return &Experiment{
		Name: "power-loss", Varies: "without power", Mutant: "M24",
		Question: "Does acks=all survive a power failure?",
		Cases: []Case{
			{"the leader", out(0, "n1")}, {"two of three", out(0, "n1", "n2")},
			{"all replicas", out(0, "n1", "n2", "n3")},
			{"all replicas, flush.messages=1", out(1, "n1", "n2", "n3")},
		},
		Columns: []Column{lost("lost", 0), {"runs with a loss (%)", func(r *Run) float64 {
			return float64(r.Producers[0].Lost)
		}, Share}},
		Shape: []Claim{
			{"Yes, while one in-sync replica has power.", func(t *Table) bool {
				return t.At("the leader", "lost") == 0 && t.At("two of three", "lost") == 0
			}},
			{"No, if all lose power at once: Kafka acknowledges before an fsync.",
				func(t *Table) bool {
					return t.At("all replicas", "lost") > 0
				}},
			{"Yes, with flush.messages=1, which fsyncs each record before the acknowledgement.",
				func(t *Table) bool {
					return t.At("all replicas, flush.messages=1", "lost") == 0
				}},
		},
	}
}
