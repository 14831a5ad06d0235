package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// compaction has a reader that starts when all is written. Each producer writes a few keys again
// and again.
func compaction() *Experiment {
	const read = "read by who comes late (%)"
	kept := func(compact bool) func(p *Plan) {
		return func(p *Plan) {
			t := &p.Options.Topics[0]
			t.Compact, t.SegmentBytes = compact, 4<<10
			p.Options.Cluster.CleanerBackoff = 500 * time.Millisecond
			p.write(acksAll).Interval = 20 * time.Millisecond
			p.strikeAt(sim.Isolate, 0, 29*time.Second, "c0")
		}
	}
	return &Experiment{
		Name: "compaction", Varies: "cleanup.policy", Mutant: "M43", Seeds: 30,
		Question: "What does log compaction keep?",
		Cases:    []Case{{"delete", kept(false)}, {"compact", kept(true)}},
		Columns: []Column{{read, func(r *Run) float64 {
			return 100 * float64(r.Stats.Read) / float64(r.Producers[0].Acked)
		}, Mean}, lost("last values lost", 0)},
		Shape: []Claim{
			{"A new consumer reads less than half of the records.", func(t *Table) bool {
				return t.At("compact", read) < 50 && t.At("delete", read) > 99
			}},
			{"The latest record of each key is kept.", func(t *Table) bool {
				return t.At("compact", "last values lost") == 0
			}},
		},
	}
}
