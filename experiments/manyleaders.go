package experiments

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// manyLeaders crashes a broker that leads more and more partitions. Links and disks take their time
// in the simulator; computing takes none.
func manyLeaders() *Experiment {
	e := &Experiment{
		Name: "many-leaders", Varies: "partitions that it led", Mutant: "K17", Seeds: 10, Quick: 1,
		Traced:   true,
		Question: "The leader of many partitions crashes. Does each election add to the outage?",
		Columns: []Column{
			{"detected after (s)", func(r *Run) float64 {
				return r.Events.between("killed", "broker-fenced").Seconds()
			}, Median},
			{"then all have leaders after (ms)", func(r *Run) float64 {
				return 1000 * r.Events.between("broker-fenced", "became-leader").Seconds()
			}, Median},
		},
		Shape: []Claim{
			{"Failure detection takes most of the time, for any number of partitions.",
				func(t *Table) bool {
					return t.least("detected after (s)") > 7 &&
						t.most("then all have leaders after (ms)") < 500
				}},
			{"A hundred times as many leaders take less than ten times as long: they are elected " +
				"in one batch.",
				func(t *Table) bool {
					return t.At("1000", "then all have leaders after (ms)") < 10*t.At("10",
						"then all have leaders after (ms)")
				}},
		},
	}
	for _, n := range []int{10, 100, 1000} {
		e.add(fmt.Sprint(n), func(p *Plan) {
			t := &p.Options.Topics[0]
			t.Partitions, t.Replicas = n, strings.Repeat("1,2,3/", n-1)+"1,2,3"
			p.Options.For = 15 * time.Second
			p.write(acksAll)
			p.strike(sim.Kill, time.Second, 13*time.Second, "n1")
		})
	}
	return e
}
