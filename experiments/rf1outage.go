package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// rf1Outage has one replica, whose broker is away for a while.
func rf1Outage() *Experiment {
	away := func(k sim.Kind, d time.Duration) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Topics[0] = topic("t0", 1, 1)
			p.write(acksAll)
			p.strike(k, 2*time.Second, d, leader)
		}
	}
	const wait = "writes wait (s)"
	return &Experiment{
		Name: "rf1-outage", Varies: "the only replica's broker", Mutant: "X46",
		Question: "What does a broker outage cost with replication factor 1?",
		Cases: []Case{
			{"stops cleanly, away for 5 s", away(sim.CleanRestart, 5*time.Second)},
			{"is killed, away for 5 s", away(sim.Kill, 5*time.Second)},
			{"is killed, away for 20 s", away(sim.Kill, 20*time.Second)},
			{"loses power, away for 20 s", away(sim.PowerLoss, 20*time.Second)},
		},
		Columns: []Column{unavailable(wait, 0), unread("reads wait (s)", 0), lost("lost", 0)},
		Shape: []Claim{
			{"The partition is unavailable for as long as the broker is down.",
				func(t *Table) bool {
					short, long := t.At("stops cleanly, away for 5 s", wait),
						t.At("is killed, away for 20 s", wait)
					return short > 5 && short < 6 && long > 20 && long < 22
				}},
			{"After a crash, it is unavailable until the old session expires: the broker cannot " +
				"register earlier.",
				func(t *Table) bool {
					crash := t.At("is killed, away for 5 s", wait)
					return crash > 7 && crash < 10
				}},
			{"A power failure loses acknowledged records, even with acks=all.",
				func(t *Table) bool {
					return t.At("loses power, away for 20 s", "lost") > 0 &&
						t.At("is killed, away for 20 s", "lost") == 0
				}},
		},
	}
}
