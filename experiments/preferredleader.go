package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// preferredLeader moves the leadership every two seconds, as operators and the controller do.
func preferredLeader() *Experiment {
	e := &Experiment{
		Name: "preferred-leader", Varies: "acks", Mutant: "K15", Seeds: 50, Quick: 3,
		Question: "Does a preferred leader election lose records?",
		Columns:  []Column{lost("lost of 13 moves", 0), unavailable("writes wait (s)", 0)},
		Shape: []Claim{
			{"Yes, a few with acks=0 and acks=1.", func(t *Table) bool {
				return t.At("0", "lost of 13 moves") > 0 && t.At("1", "lost of 13 moves") > 0
			}},
			{"None with acks=all.", func(t *Table) bool {
				return t.At("all", "lost of 13 moves") == 0
			}},
			{"Each election pauses writes for less than half a second.", func(t *Table) bool {
				return t.most("writes wait (s)") < 0.5
			}},
		},
	}
	for _, acks := range []int{acksNone, acksOne, acksAll} {
		e.add(acksName(acks), func(p *Plan) {
			p.Options.Cluster.MaxLinkDelay = 5 * time.Millisecond // as between zones
			p.write(acks).Interval = 5 * time.Millisecond
			for i := range 13 {
				p.strike(sim.ElectLeader, time.Duration(1+2*i)*time.Second, 900*time.Millisecond,
					leader)
			}
		})
	}
	return e
}
