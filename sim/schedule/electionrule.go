package schedule

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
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

// drawRecoveryProperties gives some seeds a short wait for absent replicas, and some little space
// for truncated records. A rule that is not empty replaces the seed's own.
func (v Variant) drawRecoveryProperties(seed uint64) (props []string) {
	r := virtual.Rand(seed, "options/recovery")
	if timeout := pick(r, 500, 2000); r.IntN(4) == 0 {
		props = append(props, fmt.Sprint(KeyRecoveryTimeout, "=", timeout))
	}
	if limit := pick(r, 100, 2000); r.IntN(3) == 0 {
		props = append(props, fmt.Sprint(KeyTruncatedMaxBytes, "=", limit))
	}
	if rule := cmp.Or(v.Rule, drawRule(seed, v.With)); rule != "" {
		props = append(props, KeyRecoveryRule+"="+rule)
	}
	return props
}

// drawRule draws Kafka's rule for one seed in sixteen, unless the seed has a recovery procedure.
// It is empty for the other seeds.
func drawRule(seed uint64, with string) string {
	isDrawn := virtual.Rand(seed, "options/rule").IntN(16) == 0
	if !isDrawn || slices.ContainsFunc(extrasOf(seed, with), Kind.IsProcedure) {
		return ""
	}
	return config.RuleKafka
}
