package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// rollingRestart restarts all six nodes, one after the other: in order, or by killing them.
func rollingRestart() *Experiment {
	const wait = "writes wait (s)"
	e := &Experiment{
		Name: "rolling-restart", Varies: "each node stops by", Mutant: "K17", Seeds: 30, Quick: 2,
		Question: "Can all six nodes be restarted, one after the other, while clients work?",
		Columns: []Column{unavailable(wait, 0), unread("reads wait (s)", 0),
			lost("acks=all lost", 0), lost("acks=1 lost", 1)},
		Shape: []Claim{
			{"Yes, with controlled shutdowns: the longest outage is under a second.",
				func(t *Table) bool {
					return t.At("is shut down", wait) < 1 &&
						t.At("is shut down", "acks=all lost") == 0
				}},
			{"Killing the leader costs a session timeout.", func(t *Table) bool {
				return t.At("is killed", wait) > 5
			}},
		},
	}
	clients := func(p *Plan) {
		p.Options.For = 125 * time.Second
		p.write(acksAll)
		p.write(acksOne)
	}
	e.add("is shut down", func(p *Plan) {
		clients(p)
		p.strike(sim.RollingRestart, 2*time.Second, 120*time.Second, "n1")
	})
	e.add("is killed", func(p *Plan) {
		clients(p)
		for i, n := range []string{"n1", "n2", "n3", "n101", "n102", "n103"} {
			p.strike(sim.Kill, time.Duration(2+20*i)*time.Second, time.Second, n)
		}
	})
	return e
}
