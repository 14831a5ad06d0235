package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// commitOrder has members of a group crash. They commit before they process what they have
// read, or after that.
func commitOrder() *Experiment {
	const (
		processed                 = "processed of 100 records"
		processFirst, commitFirst = "processes, then commits", "commits, then processes"
	)
	e := &Experiment{
		Name: "commit-order", Varies: "the consumer", Mutant: "G02", Seeds: 30, Quick: 8,
		Question: "A consumer in a group crashes. Are records skipped, or processed twice?",
		Columns: []Column{{processed, func(r *Run) float64 {
			return 100 * float64(r.Stats.Read) / float64(r.Producers[0].Acked)
		}, Mean}},
		Shape: []Claim{
			{"Processing before the commit duplicates records: at least once.",
				func(t *Table) bool { return t.At(processFirst, processed) > 101 }},
			{"Committing before processing skips records: at most once.",
				func(t *Table) bool { return t.At(commitFirst, processed) < 99 }},
		},
	}
	for _, isFirst := range []bool{false, true} {
		name := processFirst
		if isFirst {
			name = commitFirst
		}
		e.add(name, func(p *Plan) {
			p.Options.Topics[0].Partitions, p.Options.Topics[0].Replicas = 6, ""
			p.Options.For = 60 * time.Second
			p.Options.Offsets = sim.PlainOffsets()
			p.Options.Groups = []sim.GroupOptions{{
				Members: 3, Session: 3 * time.Second, Rebalance: 3 * time.Second, Version: 9,
				Commit: 2 * time.Second, First: isFirst,
			}}
			p.Options.Consumers = nil // so that all reads are members'
			p.write(acksAll)
			p.crashMembers()
		})
	}
	return e
}
