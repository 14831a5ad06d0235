package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// clocks leads the leader's wall clock astray. The topic keeps records for 30 minutes, in small
// segments. A leader that is more than an hour behind would refuse all records, which are from its
// future: message.timestamp.after.max.ms.
func clocks() *Experiment {
	const gone = "records that retention took"
	clock := func(k sim.Kind, size int64) func(p *Plan) {
		return func(p *Plan) {
			t := &p.Options.Topics[0]
			t.Retention, t.SegmentBytes = 30*time.Minute, 4<<10
			p.Options.Cluster.RetentionCheck = time.Second
			p.write(acksAll)
			if k != sim.Kill {
				p.strike(k, 5*time.Second, 20*time.Second, leader).Size = size
			}
		}
	}
	return &Experiment{
		Name: "clocks", Varies: "the leader's clock", Mutant: "X46", Seeds: 50, Traced: true,
		Question: "What depends on a broker's wall clock?",
		Cases: []Case{
			{"is right", clock(sim.Kill, 0)},
			{"is 50 minutes behind", clock(sim.ClockOffset, -50*60*1000)},
			{"stands still", clock(sim.ClockFreeze, 0)}, // wording: a released case name
			{"is 50 minutes ahead", clock(sim.ClockOffset, 50*60*1000)},
		},
		Columns: []Column{
			unavailable("writes wait (s)", 0), lost("lost", 0),
			{gone, func(r *Run) float64 { return float64(r.Events.retained()) }, Mean},
		},
		Shape: []Claim{
			{"Neither availability nor durability, for an error of up to 50 minutes.",
				func(t *Table) bool {
					return t.most("writes wait (s)") < 0.5 && t.most("lost") == 0
				}},
			{"Retention does: a broker whose clock is ahead deletes records early.",
				func(t *Table) bool {
					return t.At("is 50 minutes ahead", gone) > 50 &&
						t.At("is right", gone)+t.At("is 50 minutes behind", gone) == 0
				}},
		},
	}
}
