package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// badDisk spoils records on the leader's disk while its machine is down. Readers check every byte
// that they are given.
func badDisk() *Experiment {
	const wait = "writes wait (s)"
	spoiled := func(k sim.Kind, size int64) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Topics[0].FlushMessages = 1 // so that there is something on the disk
			p.write(acksAll).Interval = 10 * time.Millisecond
			p.strike(k, 5*time.Second, 12*time.Second, leader).Size = size
		}
	}
	return &Experiment{
		Name: "bad-disk", Varies: "the leader's disk", Mutant: "K14", Seeds: 50,
		Question: "The leader's disk fails, or corrupts records while the broker is down. Do " +
			"consumers receive corrupt records?",
		Cases: []Case{
			{"a bit flips", spoiled(sim.BitRot, 3)},
			{"a write lands elsewhere", spoiled(sim.MisdirectedWrite, 0)},
			{"every write fails", spoiled(sim.FailingDisk, 0)},
		},
		Columns: []Column{unavailable(wait, 0), unread("reads wait (s)", 0), lost("lost", 0)},
		Shape: []Claim{
			{"No: checksums detect the corruption, and the other replicas have the records.",
				func(t *Table) bool {
					return t.most("lost") == 0
				}},
			{"Clients wait for one failover, as after any crash.", func(t *Table) bool {
				return t.least(wait) > 5 && t.most(wait) < 16
			}},
		},
	}
}
