package experiments

import (
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
)

// electionRules kills all replicas of a partition that fsyncs every record, and replaces the disk of
// the last leader.
func electionRules() *Experiment {
	const wait = "writes wait (s)"
	e := &Experiment{
		Name: "election-rule", Varies: electionrule.Key, Mutant: "R01", Seeds: 50, ownRules: true,
		Question: "All replicas crash, and the leader's disk is lost. Are the two intact copies " +
			"kept?",
		Columns: []Column{lost("lost", 0), unavailable(wait, 0)},
		Shape: []Claim{
			{"Not with Apache Kafka's rule: the last leader is elected on its empty disk.",
				func(t *Table) bool { return t.At(config.RuleKafka, "lost") > 0 }},
			{"Yes, if the controller compares the logs.",
				func(t *Table) bool { return t.At(config.RuleMostComplete, "lost") == 0 }},
		},
	}
	for _, rule := range []string{config.RuleKafka, config.RuleMostComplete} {
		e.add(rule, func(p *Plan) {
			p.Options.Properties = append(p.Options.Properties, electionrule.Key+"="+rule)
			p.Options.For = 50 * time.Second
			p.Options.Topics[0].FlushMessages = 1
			p.write(acksAll)
			p.strikeAt(sim.Kill, 8*time.Second, 15*time.Second, "n2")
			p.strikeAt(sim.Kill, 8*time.Second, 15*time.Second, "n3")
			p.strikeAt(sim.WipedDisk, 11*time.Second, 15*time.Second, "n1")
		})
	}
	return e
}
