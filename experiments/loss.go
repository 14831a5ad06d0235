package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// lossTable has three producers, of which each waits for other acknowledgements, when the leader or
// all brokers lose power.
func lossTable() *Experiment {
	const none, one, all = "acks=0", "acks=1", "acks=all"
	e := &Experiment{
		Name: "loss", Varies: "without power; replicas, min ISR", Mutant: "M24", Seeds: 60, Quick: 2,
		Question: "How many acknowledged records does a power failure cost?",
		Columns:  []Column{lost(none, 0), lost(one, 1), lost(all, 2)},
	}
	all3 := func(t *Table, how string) float64 { // of the usual settings
		return t.At(lossCase(how, 2, 1), all) + t.At(lossCase(how, 3, 1), all) +
			t.At(lossCase(how, 3, 2), all)
	}
	e.Shape = []Claim{
		{"If the leader loses power, acks=all loses nothing with two or more replicas.",
			func(t *Table) bool {
				return all3(t, "the leader") == 0 && t.At(lossCase("the leader", 1, 1), all) > 0
			}},
		{"If all brokers lose power, acks=all loses records, with any number of replicas.",
			func(t *Table) bool {
				return t.At(lossCase("all", 3, 3), all) > 0 && all3(t, "all") > 0
			}},
		{"With an fsync before the acknowledgement (synced: flush.messages=1), acks=all loses " +
			"nothing.",
			func(t *Table) bool { return all3(t, "all, synced") == 0 }},
		{"min.insync.replicas makes no difference here, because the ISR is full when the power " +
			"fails. The cap experiment shows where it matters.", func(t *Table) bool {
			one, two := t.At(lossCase("all", 3, 1), all), t.At(lossCase("all", 3, 2), all)
			return max(one, two) <= 1.2*min(one, two)
		}},
		{"acks=0 loses records in every case.",
			func(t *Table) bool { return t.least(none) > 0 }},
	}
	for _, how := range []string{"the leader", "all", "all, synced"} {
		for _, c := range [][2]int{{1, 1}, {2, 1}, {2, 2}, {3, 1}, {3, 2}, {3, 3}} {
			e.add(lossCase(how, c[0], c[1]), func(p *Plan) {
				configuration{rf: c[0], minISR: c[1], synced: how == "all, synced"}.apply(p)
				p.Options.For = 20 * time.Second
				p.write(acksNone)
				p.write(acksOne)
				p.write(acksAll)
				p.strike(sim.PowerLoss, 7*time.Second, 5*time.Second, "n1")
				if how != "the leader" {
					p.Faults[0].Kind = sim.Blackout
				}
			})
		}
	}
	return e
}

func lossCase(how string, rf, minISR int) string {
	return fmt.Sprintf("%s; %d, %d", how, rf, minISR)
}
