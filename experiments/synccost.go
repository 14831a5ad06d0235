package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// syncCost has producers write a thousand records a second each, to disks that take up to 4 ms for
// a sync. Lone writes come fifty a second, so that none waits for another. The brokers pipeline
// the requests of busy producers, as lockstepd does.
func syncCost() *Experiment {
	e := &Experiment{
		Name: "sync-cost", Varies: "producers, and flush.messages", Mutant: "X46", Seeds: 10, Quick: 1,
		Question: "What does an fsync before each acknowledgement cost?",
		Columns: []Column{p50("p50 (ms)", 0), {"records a second", func(r *Run) float64 {
			return float64(r.Stats.Acked) / r.Schedule.Options.For.Seconds()
		}, Median}},
		Shape: []Claim{
			{"A lone write waits for one fsync, the slowest: the leader's and the followers' overlap.",
				func(t *Table) bool {
					cost := t.At("lone writes, synced", "p50 (ms)") -
						t.At("lone writes, not synced", "p50 (ms)")
					return cost > 1 && cost < 4
				}},
			{"One busy producer's throughput drops: its five requests in flight wait for the " +
				"disks.", func(t *Table) bool {
				return t.At("1, synced", "records a second") < 0.9*t.At("1, not synced",
					"records a second")
			}},
			{"Producers share fsyncs (group commit): ten producers write nearly ten times as " +
				"much as one.",
				func(t *Table) bool {
					return t.At("10, synced", "records a second") > 8*t.At("1, synced",
						"records a second")
				}},
		},
	}
	for _, n := range []int{1, 10} {
		for flush, how := range []string{"not synced", "synced"} {
			e.add(fmt.Sprintf("%d, %s", n, how), func(p *Plan) {
				p.Options.For = 3 * time.Second
				p.Options.Topics[0].FlushMessages = int64(flush)
				p.Options.Properties = append(p.Options.Properties, config.KeyPipelining+"=true")
				for range n {
					p.write(acksAll).Interval = time.Millisecond
				}
			})
		}
	}
	for flush, how := range []string{"not synced", "synced"} {
		e.add("lone writes, "+how, func(p *Plan) {
			p.Options.For = 3 * time.Second
			p.Options.Topics[0].FlushMessages = int64(flush)
			p.write(acksAll).Interval = 20 * time.Millisecond
		})
	}
	return e
}
