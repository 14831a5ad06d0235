package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// durability cuts the power of one broker or of all three. The network never fails.
func durability() *Experiment {
	const (
		latency           = "write latency, p50 (ms)"
		leaderOff, allOff = "leader; ", "all brokers; "
	)
	e := &Experiment{
		Name: "durability", Varies: "configuration", Mutant: "M24", Points: true,
		Seeds: 30, Quick: 3,
		Question: "Brokers lose power. Which acknowledged records survive, and at what latency?",
		Columns:  []Column{p50(latency, 0), lost("lost", 0)},
		notes:    "A link takes up to 2 ms, an fsync up to 4 ms. No network partition occurs.",
		scenarios: []scenario{
			{leaderOff, "1. The leader loses power: acks and replication decide"},
			{allOff, "2. All three brokers lose power at once: fsync decides"},
		},
		Shape: []Claim{
			{"In scenario 1, acks=all loses nothing without fsync, unless there is only one replica.",
				func(t *Table) bool {
					return t.At(leaderOff+cp, "lost") == 0 && t.At(leaderOff+single, "lost") > 0
				}},
			{"In scenario 2, only CP+D (flush.messages=1) loses nothing: CAP does not cover durability.",
				func(t *Table) bool {
					return t.At(allOff+cpd, "lost") == 0 &&
						min(t.At(allOff+cp, "lost"), t.At(allOff+ap, "lost")) > 0
				}},
			{"Replication adds latency to each write, and fsync adds more.", func(t *Table) bool {
				return t.At(allOff+ap, latency) < t.At(allOff+cp, latency) &&
					t.At(allOff+cp, latency) < t.At(allOff+cpd, latency)
			}},
		},
	}
	powerOff := func(prefix string, brokers ...string) {
		for _, c := range configurationsNamed(ap, cp, cpd, single) {
			e.add(prefix+c.name, func(p *Plan) {
				c.apply(p)
				p.Options.For = 16 * time.Second
				p.Options.Cluster.MaxLinkDelay = 2 * time.Millisecond
				p.write(c.acks).Interval = 5 * time.Millisecond
				for _, broker := range brokers {
					p.strikeAt(sim.PowerLoss, 3*time.Second, 11*time.Second, broker)
				}
			})
		}
	}
	powerOff(leaderOff, "n1")
	powerOff(allOff, "n1", "n2", "n3")
	return e
}
