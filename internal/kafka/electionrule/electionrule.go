// Package electionrule selects and names the election rule of a simulated cluster
// (unclean.recovery.rule). Lessons, experiments, verdict and rebuild describe Apache Kafka, so they
// use its rule unless the user chooses the other one, or all of lockstepd's rules (model.go).
package electionrule

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/spf13/pflag"
)

// Key is the broker configuration key.
const Key = "unclean.recovery.rule"

var errTwoRules = errors.New("--model lockstepd includes the election rule: give only one flag")

// Check returns an error unless rule is the name of a rule.
func Check(rule string) error { return config.FindBroker(Key).Check(rule) }

// Flag is a command-line flag that holds a rule. It is empty until it is set.
type Flag string

// AddFlags registers --election-rule and --model, which both set f.
func (f *Flag) AddFlags(flags *pflag.FlagSet) {
	flags.Var(f, "election-rule", "the `rule` of elections after an outage: kafka (default), or "+
		"most-complete as in lockstepd")
	flags.Var(&modelOfRule{rule: f}, "model", modelUsage)
}

// Set implements pflag.Value.
func (f *Flag) Set(rule string) error {
	if *f == Lockstepd {
		return errTwoRules
	}
	*f = Flag(rule)
	return Check(rule)
}

func (f *Flag) String() string { return string(*f) }

// Type implements pflag.Value.
func (*Flag) Type() string { return "rule" }

// Of returns the rule that a cluster with these "key=value" properties uses.
func Of(properties []string) string {
	for _, p := range slices.Backward(properties) {
		if rule, found := strings.CutPrefix(p, Key+"="); found {
			return rule
		}
	}
	return config.RuleMostComplete
}

// With returns the properties with a rule, unless they name one already. An empty rule is Kafka's.
// Only the model Lockstepd has request pipelining, unless the properties set that too.
func With(properties []string, rule string) []string {
	if rule == Lockstepd {
		return withDefaults(properties, Model(rule).Properties(properties...)...)
	}
	return withDefaults(properties, Key+"="+OrKafka(rule), config.KeyPipelining+"=false")
}

// ForExperiment is With, but leaves the silence timeout and the reports of stalled links off unless
// the properties set them. The claims of experiments count on the session and lag timeouts. They
// also compare topics with and without fsync, so they keep Kafka's defaults.
func ForExperiment(properties []string, rule string) []string {
	if rule == Lockstepd {
		properties = withDefaults(properties,
			config.KeySilence+"=0", config.KeyCutOffHandOver+"=false",
			config.KeyDefaults+"="+config.DefaultsKafka)
	}
	return With(properties, rule)
}

// OrKafka returns the rule, or Kafka's if it is empty.
func OrKafka(rule string) string {
	switch rule {
	case "":
		return config.RuleKafka
	case Lockstepd:
		return config.RuleMostComplete
	}
	return rule
}

// Describe names a rule in a sentence.
func Describe(rule string) string {
	if rule == Lockstepd {
		return "Model: lockstepd, with its elections, fail-over and coordination between replicas."
	}
	if rule == config.RuleKafka {
		return fmt.Sprintf("Election rule: %s, as in Apache Kafka. By default lockstepd uses %s.",
			rule, config.RuleMostComplete)
	}
	return fmt.Sprintf("Election rule: %s, lockstepd's default. Apache Kafka does not compare logs.", rule)
}
