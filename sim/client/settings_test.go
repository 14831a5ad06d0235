package client

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/settings"
	"github.com/lockstep/lockstep/sim/schedule"
)

const keysFile = "sim/internal/settings/keys.txt"

// TestSeedsDrawEverySetting is a part of "make reach". It runs no seed: it looks at the
// configurations that the nodes and the topics of drawn schedules get.
func TestSeedsDrawEverySetting(t *testing.T) {
	brokers, topics := map[string]bool{}, map[string]bool{} // keys that had another value
	drawn := map[string]bool{}                              // broker keys that a property set
	for seed := range uint64(2000) {
		s := schedule.Draw(1 + seed)
		for _, cfg := range nodeConfigs(t, s) {
			for i := range config.BrokerKeys {
				k := &config.BrokerKeys[i]
				v, _ := cfg.Value(k.Name)
				if cfg.IsSet(k.Name) && (k.Null || v != k.DefaultFor(cfg.HasKafkaDefaults())) {
					brokers[k.Name] = true
				}
			}
		}
		for _, p := range s.Options.Properties {
			key, _, _ := strings.Cut(p, "=")
			drawn[key] = true
		}
		for _, topic := range s.Options.TopicPointers() {
			for _, c := range newTopicRequest(topic).Configs {
				topics[c.Name] = topics[c.Name] || *c.Value != config.FindTopic(c.Name).Default
			}
		}
	}
	delete(brokers, "broker.id") // Parse copies node.id to it
	for _, k := range withEffect(config.BrokerKeys) {
		checkSetting(t, k, brokers[k.Name] && (drawn[k.Name] || !isDrawn(k.Name)))
	}
	for _, k := range withEffect(slices.Concat(config.TopicKeys, config.GroupKeys)) {
		if config.FindBroker(k.Name) != nil {
			continue // the lines of that name are about the broker key
		}
		follows := func(s config.Synonym) bool { return brokers[s.Name] }
		checkSetting(t, k, topics[k.Name] || slices.ContainsFunc(k.Synonyms, follows))
	}
}

func checkSetting(t *testing.T, k config.Key, varies bool) {
	switch use := settings.RowOf(k.Name).Use; {
	case use == settings.Never && varies:
		t.Errorf("seeds set %s, but %s says that they never do", k.Name, keysFile)
	case use != settings.Never && !varies:
		t.Errorf("no seed gives %s another value; give it values or a reason in %s", k.Name, keysFile)
	}
}

func TestEachLineOfTheTableOfSettingsAppliesToAKey(t *testing.T) {
	keys := withEffect(slices.Concat(config.BrokerKeys, config.TopicKeys, config.GroupKeys))
	applies := map[string]bool{}
	for _, k := range keys {
		applies[settings.RowOf(k.Name).Pattern] = true
	}
	for _, row := range settings.Rows() {
		if !applies[row.Pattern] {
			t.Errorf("%s: %s applies to no key with an effect", keysFile, row.Pattern)
		}
		delete(applies, row.Pattern) // a second line never applies
		if row.Use != settings.Drawn && strings.ContainsAny(row.Pattern, "*?[") {
			t.Errorf("%s: %s would give its reason to new keys too", keysFile, row.Pattern)
		}
	}
}

// A key that has several values without its property follows an option of the schedule.
func TestDrawnSettingsOverrideNoOption(t *testing.T) {
	overridden := map[string]map[string]bool{}
	for seed := range uint64(500) {
		s := schedule.Draw(1 + seed)
		properties := s.Options.Properties
		s.Options.Properties = nil
		cfg := nodeConfigs(t, s)[0]
		for _, p := range properties {
			if key, _, _ := strings.Cut(p, "="); isDrawn(key) && cfg.IsSet(key) {
				if overridden[key] == nil {
					overridden[key] = map[string]bool{}
				}
				value, _ := cfg.Value(key)
				overridden[key][value] = true
			}
		}
	}
	for key, values := range overridden {
		if len(values) > 1 {
			t.Errorf("options set %s to %v; list it under \"elsewhere\" in %s",
				key, slices.Sorted(maps.Keys(values)), keysFile)
		}
	}
}

func withEffect(keys []config.Key) []config.Key {
	return slices.DeleteFunc(slices.Clone(keys), func(k config.Key) bool { return !settings.HasEffect(&k) })
}

func nodeConfigs(t *testing.T, s *schedule.Schedule) (configs []*config.Config) {
	c, err := cluster.New(cluster.Setting{World: virtual.New(s.Seed), Schedule: s})
	if err != nil {
		t.Fatalf("seed %d: %v", s.Seed, err)
	}
	defer c.Release()
	for _, n := range c.Present() {
		configs = append(configs, n.Config())
	}
	return configs
}

func isDrawn(key string) bool {
	return config.FindBroker(key) != nil && settings.RowOf(key).Use == settings.Drawn
}
