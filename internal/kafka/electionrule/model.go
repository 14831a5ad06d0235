package electionrule

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/spf13/pflag"
)

// Lockstepd is the model with all rules in which lockstepd differs from Apache Kafka. The functions
// of this package take it in place of a rule.
const Lockstepd = "lockstepd"

// Model is the flag --model. It is empty until it is set.
type Model string

// Set implements pflag.Value.
func (m *Model) Set(name string) error {
	if name != config.RuleKafka && name != Lockstepd {
		return fmt.Errorf("no model %q; there are: %s, %s", name, config.RuleKafka, Lockstepd)
	}
	*m = Model(name)
	return nil
}

func (m *Model) String() string { return string(*m) }

// Type implements pflag.Value.
func (*Model) Type() string { return "broker" }

// AddFlag registers --model.
func (m *Model) AddFlag(f *pflag.FlagSet) { f.Var(m, "model", modelUsage) }

const modelUsage = "the `broker` whose rules the cluster has unless a key says otherwise, for " +
	"defaults, elections, fail-over, tombstones, coordinators and pipelining: kafka or lockstepd"

// modelOfRule is --model in a command whose default is Apache Kafka's.
type modelOfRule struct {
	Model
	rule *Flag
}

func (m *modelOfRule) Set(name string) error {
	if name == Lockstepd && *m.rule != "" && *m.rule != Lockstepd {
		return errTwoRules
	}
	if name == Lockstepd {
		*m.rule = Lockstepd
	} else if *m.rule == Lockstepd {
		*m.rule = ""
	}
	return m.Model.Set(name)
}

// Properties returns the model's settings as "key=value"; none if the flag is not set. given are
// the user's settings: as in lockstepd, a session timeout there wins over the silence timeout.
func (m Model) Properties(given ...string) []string {
	rule, isOn, journal := config.RuleKafka, "=false", "0"
	var further []string // a simulated cluster has Kafka's values by default
	switch m {
	case "":
		return nil
	case Lockstepd:
		rule, isOn, journal = config.RuleMostComplete, "=true", config.DefaultJournalBytes
		further = []string{
			config.KeyDefaults + "=" + config.DefaultsLockstep, config.KeyCutOffHandOver + isOn,
		}
		if !hasKey(given, "broker.session.timeout.ms") {
			silence := config.FindBroker(config.KeySilence).Default
			further = append(further, config.KeySilence+"="+silence)
		}
	}
	return append([]string{
		Key + "=" + rule, config.KeyCoordination + isOn, config.KeyFastFailover + isOn,
		config.KeyJournalBytes + "=" + journal, config.KeyPipelining + isOn,
		config.KeyFetchPipelining + isOn,
	}, further...)
}

func hasKey(properties []string, key string) bool {
	isOfKey := func(p string) bool { return strings.HasPrefix(p, key+"=") }
	return slices.ContainsFunc(properties, isOfKey)
}

// withDefaults returns the properties with those settings whose keys they lack.
func withDefaults(properties []string, settings ...string) []string {
	for _, setting := range settings {
		if key, _, _ := strings.Cut(setting, "="); !hasKey(properties, key) {
			properties = append(slices.Clip(properties), setting)
		}
	}
	return properties
}
