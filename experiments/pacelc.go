package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim"
)

// pacelc has no fault at all, only distance.
func pacelc() *Experiment {
	const flushed, busy = "1 ms, flush.messages=1", "busy, 60 ms round trip"
	const busyRTT = 60 * time.Millisecond
	e := &Experiment{
		Name: "pacelc", Varies: "longest delay of a link", Mutant: "X46", Seeds: 20,
		Question: "Nothing fails. How much latency does acks=all add (the ELC of PACELC)?",
		Columns:  []Column{p50("acks=1, p50 (ms)", 0), p50("acks=all, p50 (ms)", 1)},
		Shape: []Claim{
			{"A write with acks=all takes at least 1.5 times as long as with acks=1, at any " +
				"distance.",
				func(t *Table) bool {
					for _, row := range t.Rows {
						if row.Case != flushed && t.At(row.Case, "acks=all, p50 (ms)") <
							1.5*t.At(row.Case, "acks=1, p50 (ms)") {
							return false
						}
					}
					return true
				}},
			{"With links of up to 100 ms, replication adds more than 50 ms.", func(t *Table) bool {
				return t.At("100 ms", "acks=all, p50 (ms)")-t.At("100 ms", "acks=1, p50 (ms)") > 50
			}},
			{"To survive the loss of all power, a write waits for one fsync more: that of the " +
				"brokers' journals, which takes up to 4 ms here.", func(t *Table) bool {
				cost := t.At(flushed, "acks=all, p50 (ms)") - t.At("1 ms", "acks=all, p50 (ms)")
				return cost > 1 && cost < 4
			}},
			{"On a busy partition, a write waits for the followers' next fetch, and takes a round " +
				"trip and a half. With several fetches in flight, as in lockstepd, it takes one.",
				func(t *Table) bool { return costsRoundTrips(t, busy, "acks=all, p50 (ms)", busyRTT) }},
		},
		notes: "In the busy cases each broker has a rack of its own, the clients are next to the " +
			"leader, and the producer with acks=1 writes every 5 ms.",
	}
	write := func(p *Plan, ms float64) {
		p.Options.Cluster.MaxLinkDelay = time.Duration(ms * float64(time.Millisecond))
		p.Options.For = 20 * time.Second
		p.write(acksOne).Interval = 500 * time.Millisecond // else they queue
		p.write(acksAll).Interval = 500 * time.Millisecond
	}
	for _, ms := range []float64{0.1, 1, 10, 100} {
		e.add(fmt.Sprintf("%g ms", ms), func(p *Plan) { write(p, ms) })
	}
	e.add(flushed, func(p *Plan) {
		write(p, 1)
		p.Options.Topics[0].FlushMessages = 1
		p.Options.Properties = append(p.Options.Properties,
			config.KeyJournalBytes+"="+config.DefaultJournalBytes)
	})
	for _, fetches := range []string{oneFetch, severalFetches} {
		e.add(busy+fetches, func(p *Plan) {
			write(p, 0.1)
			c := &p.Options.Cluster
			c.Racks, c.Distances = 3, []sim.Distance{{RTT: busyRTT}}
			c.Placements = []sim.Placement{{Rack: "r1", Hosts: "n1,p0,p1,c0"}}
			p.Options.For = 10 * time.Second
			p.keepBusy(&p.Options.Producers[0], p.Options.For, fetches)
		})
	}
	return e
}
