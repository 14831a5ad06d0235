package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// exactlyOnce has a group copy a topic into another, the copies and its offsets in one transaction
// (KIP-447), while its members crash, leave and stand still.
func exactlyOnce() *Experiment {
	const copies = "copies it reads of 100 records"
	e := &Experiment{
		Name: "exactly-once", Varies: "isolation.level of the consumer", Mutant: "G02", Seeds: 30,
		Traced: true,
		Question: "A consumer group copies a topic in transactions while its members crash, " +
			"leave and stall. Is each record copied exactly once?",
		Columns: []Column{{copies, func(r *Run) float64 {
			copied := r.Consumers[0].Read - r.Producers[0].Acked // of both topics
			return 100 * float64(copied) / float64(r.Events.Appended[replica{1, "t0-0"}])
		}, Mean}},
		Shape: []Claim{
			{"Yes, for a consumer with read_committed.", func(t *Table) bool {
				return t.At("read_committed", copies) == 100
			}},
			{"With read_uncommitted, a consumer also reads aborted transactions, and so sees " +
				"duplicates.",
				func(t *Table) bool { return t.At("read_uncommitted", copies) > 101 }},
		},
	}
	for _, level := range []string{"read_uncommitted", "read_committed"} {
		e.add(level, func(p *Plan) {
			p.Options.Topics = append(p.Options.Topics, topic("t1", 3, 2))
			p.Options.Offsets, p.Options.Transactions = sim.PlainOffsets(), sim.PlainTransactions()
			p.Options.Groups = []sim.GroupOptions{{
				Members: 3, Topics: "t0", Into: "t1", Version: 9, Churn: 3 * time.Second,
				Session: 3 * time.Second, Rebalance: 3 * time.Second,
				Commit: 500 * time.Millisecond, Timeout: 5 * time.Second,
			}}
			p.Options.Consumers[0].Committed = level == "read_committed"
			p.write(acksAll)
		})
	}
	return e
}
