package experiments

import (
	"fmt"
	"time"
)

// splitBrain cuts the leader off from the other nodes, together with two producers and a reader.
func splitBrain() *Experiment {
	const one, all, behind = "acks=1 lost", "acks=all lost", "the reader there is behind by (s)"
	e := &Experiment{
		Name: "split-brain", Varies: "partitioned for", Mutant: "K15", Seeds: 30,
		Question: "Clients are on the old leader's side of a network partition. What happens to " +
			"their records?",
		Columns: []Column{
			lost(one, 0), lost(all, 1), available("acks=all available there (%)", 1),
			stale(behind, 0),
		},
		Shape: []Claim{
			{"If the partition outlasts the session timeout, all of that side's writes with " +
				"acks=1 are lost.",
				func(t *Table) bool {
					return t.At("5 s", one) == 0 && t.At("40 s", one) > 1.5*t.At("20 s", one) &&
						t.At("20 s", one) > 50
				}},
			{"Writes with acks=all are not acknowledged on that side, so none is lost.",
				func(t *Table) bool {
					return t.most(all) == 0 && t.At("40 s", "acks=all available there (%)") < 5
				}},
			{"The consumer there gets empty responses: the old leader's high watermark does not " +
				"advance.", func(t *Table) bool {
				return t.At("40 s", behind) > 1.5*t.At("20 s", behind) && t.At("20 s", behind) > 5
			}},
		},
	}
	for _, s := range []int{5, 20, 40} {
		e.add(fmt.Sprintf("%d s", s), func(p *Plan) {
			p.Options.For = 50 * time.Second
			p.write(acksOne)
			p.write(acksAll)
			p.write(acksAll) // on the other side
			p.split(5*time.Second, time.Duration(s)*time.Second, "n1,p0,p1,c0")
		})
	}
	return e
}
