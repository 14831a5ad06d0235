package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// scaleOut adds a fourth broker after 5 s to three that share six partitions.
func scaleOut() *Experiment {
	const got = "its share of what brokers write (%)"
	grown := func(moved bool) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Cluster.Brokers = 4
			p.Options.Topics[0].Partitions = 6
			p.Options.Topics[0].Replicas = "1,2,3/2,3,1/3,1,2/1,3,2/2,1,3/3,2,1"
			p.write(acksAll).Interval = 10 * time.Millisecond
			p.strikeAt(sim.Kill, 0, 5*time.Second, "n4")
			if moved {
				for i := range 6 {
					f := p.strikeAt(sim.Reassign, 15*time.Second, 10*time.Second,
						"leader:t0/"+string(rune('0'+i)))
					f.Size = 0 // the first replica moves, and goes on
				}
			}
		}
	}
	return &Experiment{
		Name: "scale-out", Varies: "a fourth broker", Mutant: "X45", Seeds: 20, Traced: true,
		Question: "A broker is added. Does it take load from the others?",
		Cases: []Case{{"is started", grown(false)},
			{"is started, and partitions are moved to it", grown(true)}},
		Columns: []Column{{got, func(r *Run) float64 {
			all, its := int64(0), int64(0)
			for at, n := range r.Events.Appended { // order: a sum
				if all += n; at.broker == 4 {
					its += n
				}
			}
			return 100 * float64(its) / float64(all)
		}, Mean}, unavailable("writes wait (s)", 0)},
		Shape: []Claim{
			{"Not by itself: it gets no replica of an existing partition.", func(t *Table) bool {
				return t.At("is started", got) == 0
			}},
			{"It does after a partition reassignment, during which clients keep working.",
				func(t *Table) bool {
					return t.At("is started, and partitions are moved to it", got) > 5 &&
						t.most("writes wait (s)") < 1
				}},
		},
	}
}
