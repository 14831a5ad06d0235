package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// rebalanceStorm has the members of a group come, go and stand still, each every 20 s on average.
func rebalanceStorm() *Experiment {
	const unread = "a partition is unread for (s)"
	e := &Experiment{
		Name: "rebalance-storm", Varies: "protocol, and members", Mutant: "G02", Seeds: 30,
		Quick: 6,
		Question: "Members of a consumer group crash, leave and stall. Which partitions stop " +
			"being consumed?",
		Columns: []Column{{unread, func(r *Run) float64 { return r.Unowned.Seconds() }, Mean}},
		Shape: []Claim{
			{"With the classic protocol and an eager assignor, all do at each rebalance, so more " +
				"members make it worse.",
				func(t *Table) bool {
					return t.At("classic, 12", unread) > 1.5*t.At("classic, 4", unread)
				}},
			{"With the consumer protocol (KIP-848), only partitions that move do, for any number " +
				"of members.",
				func(t *Table) bool {
					few, many := t.At("consumer, 4", unread), t.At("consumer, 12", unread)
					return many > 0 && many < 1.5*few && many < t.At("classic, 12", unread)/2
				}},
		},
	}
	for _, members := range []int{4, 12} {
		for name, protocol := range []string{"", "consumer"} {
			e.add(fmt.Sprintf("%s, %d", [...]string{"classic", "consumer"}[name], members),
				func(p *Plan) {
					t := &p.Options.Topics[0]
					t.Partitions, t.Replicas = 12, ""
					p.Options.For = 60 * time.Second
					p.Options.Offsets = sim.PlainOffsets()
					p.Options.Groups = []sim.GroupOptions{{
						Members: members, Session: 3 * time.Second, Rebalance: 6 * time.Second,
						Commit: time.Second, Version: 9, Churn: 20 * time.Second,
						Protocol: protocol,
					}}
					p.write(acksAll)
				})
		}
	}
	return e
}
