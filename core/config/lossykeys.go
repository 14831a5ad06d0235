package config

import (
	"errors"
	"fmt"
	"strings"
)

// lossyKey is a key without effect here that has values which a node cannot ignore without losing
// data. TestEveryKeyWithoutEffectIsReviewed has the reason why each other such key is harmless.
type lossyKey struct {
	name    string
	isLossy func(value string) bool
	why     string // the loss, and what to do
}

var lossyKeys = []lossyKey{
	{
		"transaction.two.phase.commit.enable", isTrue,
		"Lockstep has no two-phase commit. It would abort prepared transactions that their " +
			"external coordinator has committed. Complete them on Apache Kafka, then remove the key",
	},
	{
		"log.cleaner.threads", func(value string) bool { return value == "0" },
		"Lockstep would compact the topics that this value keeps whole. " +
			"Set log.cleaner.enable=false instead, or remove the key",
	},
	{
		"group.share.persister.class.name", isPlugin,
		"Lockstep reads the state of share groups only from __share_group_state, so the groups " +
			"would skip undelivered records. Drain the groups, then remove the key",
	},
	{
		"group.share.dlq.manager.class.name", isPlugin,
		"Lockstep writes dead letters only to a group's dead-letter topic, and discards them " +
			"if there is none. Configure that topic, then remove the key",
	},
}

func isTrue(value string) bool { return strings.EqualFold(value, "true") }

// isPlugin reports whether a class is not one of Apache Kafka's own.
func isPlugin(class string) bool {
	return class != "" && !strings.HasPrefix(class, "org.apache.kafka.")
}

// CheckIgnored returns an error for each key that has no effect here and whose value a node cannot
// ignore without losing data, and for an object store that a broker cannot use. Parse accepts such a
// file, because the simulator's tools also describe Apache Kafka with it.
func (c *Config) CheckIgnored() error {
	errs := []error{c.checkObjectStore()}
	for _, k := range lossyKeys {
		if value := c.values[k.name]; k.isLossy(value) {
			errs = append(errs, fmt.Errorf("%s=%s: %s", k.name, value, k.why))
		}
	}
	return errors.Join(errs...)
}
