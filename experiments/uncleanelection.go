package experiments

import (
	"time"

	"github.com/lockstep/lockstep/sim"
)

// uncleanElection stops the follower of two replicas, then the leader; the follower comes back
// first.
func uncleanElection() *Experiment {
	const wait = "writes wait (s)"
	e := &Experiment{
		Name: "unclean-election", Varies: "unclean.leader.election.enable", Mutant: "M24",
		Seeds:    50,
		Question: "Only an out-of-sync replica is up. Elect it, or wait for the last leader?",
		Columns:  []Column{unavailable(wait, 0), unread("reads wait (s)", 0), lost("lost", 0)},
		Shape: []Claim{
			{"Waiting loses nothing, and takes as long as the last leader is down.",
				func(t *Table) bool {
					return t.At("false", "lost") == 0 && t.At("false", wait) > 25
				}},
			{"An unclean election is faster, and loses the records that the replica lacks, even " +
				"with acks=all.",
				func(t *Table) bool {
					return t.At("true", wait) < t.At("false", wait)-10 && t.At("true", "lost") > 50
				}},
		},
	}
	for _, unclean := range []bool{false, true} {
		name := map[bool]string{false: "false", true: "true"}[unclean]
		e.add(name, func(p *Plan) {
			p.Options.Topics[0] = topic("t0", 2, 1)
			p.Options.Topics[0].Unclean = unclean
			p.Options.For = 60 * time.Second
			p.write(acksAll)
			p.strike(sim.CleanRestart, 2*time.Second, 20*time.Second, "n2")
			p.strike(sim.CleanRestart, 15*time.Second, 35*time.Second, "n1")
		})
	}
	return e
}
