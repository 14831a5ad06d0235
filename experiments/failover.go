package experiments

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
)

const (
	fourBrokers    = "crashes, 9 s, four brokers"
	fastCrash      = "fast fail-over: crashes"
	fastController = "fast fail-over: controller"
	fastFreeze     = "fast fail-over: freezes"
	// Clients with a request timeout of 1 s show how long the cluster takes.
	briskFreeze      = "freezes, request timeout 1 s"
	silentBroker     = "silence timeout: freezes"
	silentController = "silence timeout: controller"
)

// failover takes the leader away in each way there is. A crashed process leaves a host that refuses
// connections; a frozen one leaves clients to their timeout, and wakes up as a zombie.
func failover() *Experiment {
	gone := func(k sim.Kind, session time.Duration) func(p *Plan) {
		return func(p *Plan) {
			p.Options.For = 40 * time.Second
			p.Options.Cluster.Session = session
			p.write(acksAll)
			p.strike(k, 2*time.Second, 30*time.Second, leader)
		}
	}
	e := &Experiment{
		Name: "failover", Varies: "the failure", Mutant: "K17", ownTiming: true,
		Question: "How long do clients wait when the leader fails? In the cases named controller, " +
			"that node is also the active controller.",
		Cases: []Case{{"stops cleanly", gone(sim.CleanRestart, 9*time.Second)}},
		Columns: []Column{unavailable("writes wait (s)", 0), unread("reads wait (s)", 0),
			lost("lost", 0)},
		Shape: []Claim{
			{"A controlled shutdown costs less than half a second.", func(t *Table) bool {
				return t.At("stops cleanly", "writes wait (s)") < 0.5
			}},
			{"A crash costs the session timeout, and little more.", func(t *Table) bool {
				for _, session := range []float64{3, 9, 18} {
					wait := t.At(fmt.Sprintf("crashes, session timeout %.0f s", session),
						"writes wait (s)")
					if wait < 0.7*session || wait > session+1.5 {
						return false
					}
				}
				return true
			}},
			{"A frozen process costs the session timeout, rounded up to a multiple of the " +
				"client's request timeout.", func(t *Table) bool {
				frozen := t.At("freezes, session timeout 9 s", "writes wait (s)")
				return frozen > 7 && frozen < 9+2*5
			}},
			{"An even number of brokers fails over as fast as an odd one.", func(t *Table) bool {
				const wait = "writes wait (s)"
				return t.At(fourBrokers, wait) < t.At("crashes, session timeout 9 s", wait)+1.5
			}},
			{"With lockstepd's fast fail-over a crash costs less than a second, also that of the " +
				"active controller. With that alone, a frozen process still costs the session timeout.",
				func(t *Table) bool {
					const wait = "writes wait (s)"
					return t.At(fastCrash, wait) < 1 && t.At(fastController, wait) < 1 &&
						t.At(fastFreeze, wait) > 7
				}},
			{"With lockstepd's silence timeout and a request timeout of 1 s, a frozen process " +
				"costs less than half of what it costs with Kafka's timing. A frozen active " +
				"controller costs less than 5 s.", func(t *Table) bool {
				const wait = "writes wait (s)"
				return t.At(silentBroker, wait) < t.At(briskFreeze, wait)/2 &&
					t.At(silentController, wait) < 5
			}},
			{"With acks=all, no acknowledged record is lost.",
				func(t *Table) bool { return t.most("lost") == 0 }},
		},
	}
	for _, s := range []int{3, 9, 18} {
		e.add(fmt.Sprintf("crashes, session timeout %d s", s),
			gone(sim.Kill, time.Duration(s)*time.Second))
	}
	e.add("freezes, session timeout 9 s", gone(sim.Pause, 9*time.Second))
	e.add(fourBrokers, func(p *Plan) {
		gone(sim.Kill, 9*time.Second)(p)
		p.Options.Cluster.Brokers, p.Options.Topics[0] = 4, topic("t0", 4, 2)
	})
	fast := func(k sim.Kind) func(p *Plan) {
		return func(p *Plan) {
			gone(k, 9*time.Second)(p)
			p.Options.Properties = append(p.Options.Properties, schedule.FastFailover)
		}
	}
	e.add(fastCrash, fast(sim.Kill))
	e.add(fastController, func(p *Plan) { fast(sim.Kill)(p); strikeController(p) })
	e.add(fastFreeze, fast(sim.Pause))
	brisk := func(p *Plan) {
		gone(sim.Pause, 9*time.Second)(p)
		p.Options.Cluster.RequestTimeout = time.Second
	}
	silent := func(p *Plan) {
		brisk(p)
		p.Options.Properties = append(p.Options.Properties, schedule.FastFailover,
			config.KeySilence+"=2000")
	}
	e.add(briskFreeze, brisk)
	e.add(silentBroker, silent)
	e.add(silentController, func(p *Plan) { silent(p); strikeController(p) })
	return e
}

// strikeController makes the brokers the voters, each the leader of one partition, and aims the
// fault at the active controller.
func strikeController(p *Plan) {
	p.Options.Cluster.Combined, p.Faults[0].Target = true, "controller"
	p.Options.Topics[0].Partitions, p.Options.Topics[0].Replicas = 3, ""
}
