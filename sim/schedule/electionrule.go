package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/lockstep/lockstep/core/config"
)

// The keys that govern elections without an eligible replica.
const (
	KeyRecoveryRule      = "unclean.recovery.rule"
	KeyRecoveryTimeout   = "unclean.recovery.timeout.ms"
	KeyTruncatedMaxBytes = "log.truncated.max.bytes"
)

// CheckRule rejects a name that is no value of unclean.recovery.rule.
func CheckRule(rule string) error {
	if rule != config.RuleMostComplete && rule != config.RuleKafka {
		return fmt.Errorf("no election rule %q; there are: %s, %s", rule, config.RuleMostComplete, config.RuleKafka)
	}
	return nil
}

// kafkaRule gives a seed Apache Kafka's rule, unless it has a recovery procedure.
func (d *drawing) kafkaRule(*rand.Rand) {
	if !slices.ContainsFunc(d.Faults, func(f Fault) bool { return f.Kind.IsProcedure() }) {
		d.Options.setUnlessGiven(KeyRecoveryRule, config.RuleKafka)
	}
}
