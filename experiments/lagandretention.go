package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// lagAndRetention keeps a reader away for a while from a topic that keeps its records for 10 s.
func lagAndRetention() *Experiment {
	const missed = "records it never saw (%)"
	e := &Experiment{
		Name: "lag-and-retention", Varies: "the consumer is disconnected for", Mutant: "X46",
		Seeds:    50,
		Question: "A consumer lags on a topic with a retention of 10 s. Does it miss records?",
		Columns: []Column{{missed, func(r *Run) float64 {
			return 100 * (1 - float64(r.Consumers[0].Read)/float64(r.Producers[0].Acked))
		}, Mean}, lost("lost otherwise", 0)},
		Shape: []Claim{
			{"None, while it lags by less than the retention time.", func(t *Table) bool {
				return t.At("0 s", missed) == 0 && t.At("8 s", missed) == 0
			}},
			{"Beyond that, it misses the records that retention has deleted.", func(t *Table) bool {
				return t.At("20 s", missed) > 5 && t.At("40 s", missed) > t.At("20 s", missed)
			}},
		},
	}
	for _, s := range []int{0, 8, 20, 40} {
		e.add(fmt.Sprintf("%d s", s), func(p *Plan) {
			t := &p.Options.Topics[0]
			t.Retention, t.SegmentBytes = 10*time.Second, 4<<10
			p.Options.Cluster.RetentionCheck = time.Second
			p.Options.For = 50 * time.Second
			p.write(acksAll)
			if s > 0 {
				p.strike(sim.Isolate, 5*time.Second, time.Duration(s)*time.Second, "c0")
			}
		})
	}
	return e
}
