package experiments

import (
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
)

// badDisk spoils records on the leader's disk, while its machine is down or while it runs.
// Consumers check every byte that they get, but they have read the old records before the damage.
func badDisk() *Experiment {
	const (
		wait, exposed, repair = "writes wait (s)", "unnoticed (s)", "repair (s)"
		flip, lands, fails    = "a bit flips", "a write lands elsewhere", "every write fails"
		oldBit, oldSector     = "running: a bit flips", "running: a sector fails"
	)
	spoiled := func(k sim.Kind, size int64) func(p *Plan) {
		return func(p *Plan) {
			p.Options.Topics[0].FlushMessages = 1 // so that there is something on the disk
			p.write(acksAll).Interval = 10 * time.Millisecond
			p.strike(k, 5*time.Second, 12*time.Second, leader).Size = size
		}
	}
	running := func(size int64) func(p *Plan) {
		return func(p *Plan) {
			spoiled(sim.CorruptSegment, size)(p)
			p.Options.Properties = append(p.Options.Properties,
				config.KeyScrubRate+"=3145728", config.KeyScrubInterval+"=10000")
		}
	}
	// within reports whether a column lies between two bounds in some cases.
	within := func(t *Table, column string, low, high float64, cases ...string) bool {
		for _, c := range cases {
			if v := t.At(c, column); v <= low || v >= high {
				return false
			}
		}
		return true
	}
	return &Experiment{
		Name: "bad-disk", Varies: "the leader's disk", Mutant: "K14", Seeds: 50, Traced: true,
		Question: "The leader's disk fails, or corrupts records while the broker is down or " +
			"running. Can consumers receive corrupt records, and are any lost?",
		Cases: []Case{
			{flip, spoiled(sim.BitRot, 3)},
			{lands, spoiled(sim.MisdirectedWrite, 0)},
			{fails, spoiled(sim.FailingDisk, 0)},
			{oldBit, running(schedule.CorruptAnyBit)},
			{oldSector, running(schedule.CorruptSector)},
		},
		Columns: []Column{
			unavailable(wait, 0), unread("reads wait (s)", 0), lost("lost", 0),
			{exposed, func(r *Run) float64 {
				return r.Events.between("fault", "records-corrupt").Seconds()
			}, Median},
			{repair, func(r *Run) float64 {
				return r.Events.between("records-corrupt", "records-repaired").Seconds()
			}, Median},
		},
		Shape: []Claim{
			{"No record is lost: the other replicas have it.",
				func(t *Table) bool { return t.most("lost") == 0 }},
			{"After a crash, log recovery finds the corrupt records in the segments that it reads, " +
				"and clients wait for one failover.",
				func(t *Table) bool { return within(t, wait, 5, 16, flip, lands, fails) }},
			{"A running broker can serve a corrupt record until it notices. Its scrubber " +
				"notices within one pass: 10 s here, and a day or more by default.",
				func(t *Table) bool { return within(t, exposed, 1, 11, oldBit, oldSector) }},
			{"It then hands the partition over and repairs the record, within a second.",
				func(t *Table) bool {
					return within(t, repair, 0, 1, oldBit, oldSector) &&
						within(t, wait, -1, 1, oldBit, oldSector)
				}},
		},
	}
}
