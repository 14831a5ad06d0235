package experiments

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
)

// oneBadNode lets one of three brokers delete records that the topic keeps for a week.
func oneBadNode() *Experiment {
	const (
		erased                    = "records that the other brokers delete"
		kafkaClock, ownClock      = "Kafka: a clock 30 days ahead", "Lockstep: a clock 30 days ahead"
		kafkaRemoval, ownRemoval  = "Kafka: a removed segment", "Lockstep: a removed segment"
		week, month, firstSegment = 7 * 24 * time.Hour, 30 * 24 * time.Hour, "00000000000000000000.log"
	)
	scene := func(p *Plan, properties ...string) {
		t := &p.Options.Topics[0]
		t.Retention, t.SegmentBytes, p.Options.Cluster.RetentionCheck = week, 4<<10, time.Second
		p.Options.For, p.Options.Properties = 20*time.Second, properties
		p.write(acksAll)
	}
	clock := func(maxSkewMs string) func(p *Plan) {
		return func(p *Plan) {
			scene(p, config.KeyMaxClockSkew+"="+maxSkewMs)
			p.strike(sim.ClockOffset, 10*time.Second, 5*time.Second, "n1").Size = month.Milliseconds()
		}
	}
	removal := func(damage string) func(p *Plan) {
		return func(p *Plan) {
			scene(p, config.KeyScrubRate+"=3145728")
			f := p.strike(sim.DamagedFile, 10*time.Second, time.Second, "n1")
			f.State, f.File, f.Damage = schedule.NodeStopped, "t0-0/"+firstSegment, damage
		}
	}
	byOthers := func(r *Run) float64 {
		isOfBadNode := func(x sim.Entry) bool { return x.Node == 1 }
		others := Events{Seen: slices.DeleteFunc(slices.Clone(r.Events.Seen), isOfBadNode)}
		return float64(others.retained())
	}
	return &Experiment{
		Name: "one-bad-node", Varies: "the rules, and broker 1's accident", Mutant: "D18",
		Seeds: 50, Traced: true,
		Question: "Can one of three brokers erase the copies of the other two?",
		Cases: []Case{
			{kafkaClock, clock("0")}, {ownClock, clock("300000")},
			{kafkaRemoval, removal(schedule.PurgedUnnoticed)}, {ownRemoval, removal(schedule.Purged)},
		},
		Columns: []Column{{erased, byOthers, Mean}, unavailable("writes wait (s)", 0)},
		Shape: []Claim{
			{"Under Kafka's rules it can: followers delete whatever their leader has lost.",
				func(t *Table) bool {
					return t.At(kafkaClock, erased) > 100 && t.At(kafkaRemoval, erased) > 20
				}},
			{"Under Lockstep's it cannot: the broker uses the majority's time, and fetches the " +
				"records of a lost segment again.",
				func(t *Table) bool { return t.At(ownClock, erased)+t.At(ownRemoval, erased) == 0 }},
		},
	}
}
