package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// ambiguousError has a producer that is not idempotent send again what was answered with an error.
// A record that is in the log twice was there when its producer was told of the error.
func ambiguousError() *Experiment {
	when := func(trouble func(p *Plan)) func(p *Plan) {
		return func(p *Plan) {
			w := p.write(acksAll)
			w.Idempotent, w.Interval = false, 10*time.Millisecond
			trouble(p)
		}
	}
	return &Experiment{
		Name: "ambiguous-error", Varies: "error", Mutant: "M16",
		Question: "A produce request fails. Does that prove that the record is not in the log?",
		Cases: []Case{
			{"disconnected", when(func(p *Plan) {
				for i := range 20 {
					p.strike(sim.Reset, time.Duration(1+i)*time.Second, time.Millisecond,
						"p0").Peer = leader
				}
			})},
			{"the request timed out", when(func(p *Plan) {
				p.Options.Cluster.RequestTimeout = time.Second
				p.strike(sim.Pause, 2*time.Second, 4*time.Second, follower)
				p.strike(sim.Pause, 12*time.Second, 4*time.Second, follower)
			})},
			{"too few replicas are in sync", when(func(p *Plan) {
				p.Options.Cluster.ReplicaLag = 2 * time.Second
				p.strike(sim.Kill, 2*time.Second, 15*time.Second, "n2")
				p.strike(sim.Kill, 2*time.Second, 15*time.Second, "n3")
			})},
		},
		Columns: []Column{refused("errors", 0), again("records that were there", 0),
			lost("lost", 0)},
		Shape: []Claim{
			{"No: each of these errors can be returned for a record that was written.",
				func(t *Table) bool {
					return t.least("records that were there") > 0
				}},
			{"Nor does an error prove that it was written: a connection may close before the " +
				"request arrives, and the leader checks the ISR before it appends.",
				func(t *Table) bool {
					there := func(name string) float64 {
						return t.At(name, "records that were there") / t.At(name, "errors")
					}
					return there("disconnected") < 1 && there("too few replicas are in sync") < 0.5
				}},
		},
	}
}
