package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// commitInterval has members of a group crash. They commit only what they have processed.
func commitInterval() *Experiment {
	const twice = "read again (%)"
	e := &Experiment{
		Name: "commit-interval", Varies: "commit interval", Mutant: "G02", Seeds: 30, Quick: 8,
		Question: "A consumer processes records, then commits their offsets. What if it crashes " +
			"in between?",
		Columns: []Column{{twice, func(r *Run) float64 {
			return 100 * (float64(r.Stats.Read)/float64(r.Producers[0].Acked) - 1)
		}, Mean}},
		Shape: []Claim{
			{"The partition's next owner reads the uncommitted records again.",
				func(t *Table) bool { return t.least(twice) > 0 }},
			{"The longer the commit interval, the more duplicates.", func(t *Table) bool {
				return t.At("5 s", twice) > 1.5*t.At("0.2 s", twice)
			}},
		},
	}
	for _, s := range []float64{0.2, 1, 5} {
		e.add(fmt.Sprintf("%g s", s), func(p *Plan) {
			p.Options.Topics[0].Partitions, p.Options.Topics[0].Replicas = 6, ""
			p.Options.For = 60 * time.Second
			p.Options.Offsets = sim.PlainOffsets()
			p.Options.Groups = []sim.GroupOptions{{
				Members: 3, Session: 3 * time.Second, Rebalance: 3 * time.Second, Version: 9,
				Commit: time.Duration(s * float64(time.Second)),
			}}
			p.Options.Consumers = nil // so that all reads are members'
			p.write(acksAll)
			p.crashMembers()
		})
	}
	return e
}

// crashMembers kills the three members of the group in turn, one every 10 s, each for 5 s. Nothing
// else happens to them.
func (p *Plan) crashMembers() {
	for i := range 5 {
		at := time.Duration(5+10*i)*time.Second + time.Duration(p.Rand.IntN(4000))*time.Millisecond
		p.strikeAt(sim.Kill, at, 5*time.Second, fmt.Sprintf("m%d", i%3))
	}
}
