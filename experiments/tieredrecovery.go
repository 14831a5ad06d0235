package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Names in the table of tieredRecovery. Sizes are in kB.
const (
	rejoins                 = "back in the ISR after (s)"
	smallestLog, largestLog = 500, 2000
	storeDownCase           = "2000 kB, tiered, store down for 20 s"
)

func plainCase(size int) string  { return fmt.Sprintf("%d kB", size) }
func tieredCase(size int) string { return fmt.Sprintf("%d kB, tiered", size) }

// tieredRecovery replaces a follower's disk. A producer writes 25 kB/s, and the follower's link to
// the leader carries 250 kB/s.
func tieredRecovery() *Experiment {
	e := &Experiment{
		Name: "tiered-recovery", Varies: "the log", Mutant: "Y40", Seeds: 20, Quick: 2, Traced: true,
		Question: "A follower returns with an empty disk. How soon is it in sync again, with and " +
			"without tiered storage?",
		Columns: []Column{
			{rejoins, func(r *Run) float64 { return r.Events.inSyncAgain(3).Seconds() }, Median},
			lost("lost", 0),
		},
		notes: "The follower copies 250 kB/s. A tiered log keeps 100 kB on disk.",
		Shape: []Claim{
			{"Without tiering, the time grows with the log.", func(t *Table) bool {
				return t.At(plainCase(largestLog), rejoins) > 3*t.At(plainCase(smallestLog), rejoins)
			}},
			{"With tiering it does not: the follower copies only the local tail.", func(t *Table) bool {
				large := t.At(tieredCase(largestLog), rejoins)
				return t.least(rejoins) > 0 && large < t.At(tieredCase(smallestLog), rejoins)+2 &&
					large < t.At(plainCase(largestLog), rejoins)/3
			}},
			{"While the remote store is down, the follower waits. No record is lost.",
				func(t *Table) bool { return t.At(storeDownCase, rejoins) > 20 && t.most("lost") == 0 }},
		},
	}
	for size := smallestLog; size <= largestLog; size *= 2 {
		e.add(plainCase(size), func(p *Plan) { p.replaceDisk(size) })
	}
	for size := smallestLog; size <= largestLog; size *= 2 {
		e.add(tieredCase(size), func(p *Plan) { p.tier(); p.replaceDisk(size) })
	}
	e.add(storeDownCase, func(p *Plan) {
		p.tier()
		p.strikeAt(sim.StoreDown, p.replaceDisk(largestLog), 20*time.Second, "all")
	})
	return e
}

func (p *Plan) tier() {
	p.Options.Tier = schedule.PlainTier()
	p.Options.Topics[0].TopicTier = sim.TopicTier{Tiered: true, LocalBytes: 100_000}
	p.Options.Cluster.RetentionCheck = time.Second
}

// replaceDisk has n3 start with an empty disk when the log has so many kB, and returns that time.
func (p *Plan) replaceDisk(size int) (back time.Duration) {
	// The high watermark stalls until n3 is fenced. The leader then copies the backlog to the store.
	const down, watched = 17 * time.Second, 30 * time.Second
	producer := p.write(acksOne) // acks=all would pause until n3 is fenced
	producer.Interval, producer.Size = 100*time.Millisecond, 2500
	back = time.Duration(size) * time.Second / 25
	p.Options.Topics[0].SegmentBytes, p.Options.For = 32<<10, back+watched
	p.strikeAt(sim.WipedDisk, back-down, down, "n3")
	link := p.strikeAt(sim.SlowLink, back-time.Second, watched, "n1")
	link.Peer, link.Size = "n3", 250_000
	return back
}
