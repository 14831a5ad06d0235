package experiments

import (
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim"
)

const (
	leadsAfter = "leads again after (s)"
	leadsLate  = "runs in which it takes over 301 s (%)" // a second for catching up
)

// slightImbalance is below the 10 % under which the ZooKeeper controller moved no leader.
const slightImbalance = "300, imbalance of 5 %"

// autoRebalance has a leader crash and come back 20 s later, with no operator there.
func autoRebalance() *Experiment {
	e := &Experiment{
		Name: "auto-rebalance", Varies: "leader.imbalance.check.interval.seconds", Mutant: "K17",
		Seeds: 30, Traced: true,
		Question: "A broker restarts. When does it become the leader of its partitions again?",
		Columns: []Column{{leadsAfter, func(r *Run) float64 {
			return r.Events.leadsAgain(1).Seconds()
		}, Median},
			unavailable("writes wait (s)", 0),
			{leadsLate, func(r *Run) float64 {
				if d := r.Events.leadsAgain(1); d == 0 || d > 301*time.Second {
					return 1
				}
				return 0
			}, Share}},
		Shape: []Claim{
			{"At the controller's next check, which runs every five minutes by default.",
				func(t *Table) bool {
					return t.At("300 (default)", leadsAfter) > 50 &&
						t.At("300 (default)", leadsAfter) <= 300 &&
						t.At("30", leadsAfter) <= 31
				}},
			{"KRaft has no imbalance threshold: it also moves 1 partition of 20.",
				func(t *Table) bool { return t.At(slightImbalance, leadsLate) == 0 }},
		},
	}
	for _, c := range []struct {
		name  string
		every time.Duration
	}{
		{"30", 30 * time.Second}, {"300 (default)", 300 * time.Second},
		{slightImbalance, 300 * time.Second},
	} {
		e.add(c.name, func(p *Plan) {
			if c.name == slightImbalance { // partitions that no other broker can take over
				own := topic("t1", 1, 1)
				own.Partitions, own.Replicas = 19, strings.Repeat("1/", 18)+"1"
				p.Options.Topics = append(p.Options.Topics, own)
			}
			p.Options.Cluster.AutoRebalance = c.every
			p.Options.For = 340 * time.Second
			p.write(acksAll).Interval = time.Second
			p.strikeAt(sim.Kill, time.Duration(1+p.Rand.IntN(200))*time.Second, 20*time.Second,
				"n1")
		})
	}
	return e
}
