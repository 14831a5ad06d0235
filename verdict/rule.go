package verdict

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
)

// readRule chooses the election rule. A file without the key may be Apache Kafka's, which has no
// other rule, so lockstepd's default does not apply.
func (a *answer) readRule() error {
	rule, from := config.RuleKafka, "default"
	if a.isLockstepd() {
		rule, from = config.RuleMostComplete, "--model"
	}
	a.out.Setup.Coordination = a.readSwitch(config.KeyCoordination, (*config.Config).Coordination)
	a.out.Setup.Pipelining = a.readSwitch(config.KeyPipelining, (*config.Config).Pipelining)
	a.out.Setup.FetchPipelining = a.readSwitch(
		config.KeyFetchPipelining, (*config.Config).FetchPipelining)
	if s := &a.out.Setup; s.FetchPipelining && !s.Pipelining {
		a.note("%s has no effect without %s=true, which --model lockstepd sets",
			config.KeyFetchPipelining, config.KeyPipelining)
	}
	if nodes := a.of(controllers); len(nodes) > 0 && nodes[0].given[electionrule.Key] != "" {
		rule, from = nodes[0].value(electionrule.Key), nodes[0].given[electionrule.Key]
	}
	if a.question.ElectionRule != "" && !a.isLockstepd() {
		rule, from = a.question.ElectionRule, "--election-rule"
	}
	a.use(electionrule.Key, rule, from)
	a.out.Setup.ElectionRule, a.out.ElectionRule = rule, rule
	return electionrule.Check(rule)
}

// readSwitch reads a broker key that only lockstepd has. Without it, the model decides.
func (a *answer) readSwitch(key string, isOn func(*config.Config) bool) bool {
	if nodes := a.of(brokers); len(nodes) > 0 && nodes[0].given[key] != "" {
		a.use(key, nodes[0].value(key), nodes[0].given[key])
		return isOn(nodes[0].config)
	}
	if a.isLockstepd() {
		a.use(key, "true", "--model")
	}
	return a.isLockstepd()
}

func (a *answer) isLockstepd() bool { return a.question.ElectionRule == electionrule.Lockstepd }
