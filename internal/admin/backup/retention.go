package backup

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
)

// retentionKeys are the topic keys that decide which records a broker deletes. A topic may take
// them from its broker's file, which a restored node need not have.
var retentionKeys = []string{
	"cleanup.policy", "delete.retention.ms", "max.compaction.lag.ms", "message.timestamp.type",
	"min.compaction.lag.ms", "retention.bytes", "retention.ms",
}

// tieringKeys are like retentionKeys, but only a tiered topic has them in a backup.
var tieringKeys = []string{
	"local.retention.bytes", "local.retention.ms", "remote.copy.lag.bytes", "remote.copy.lag.ms",
}

// keptKeys are all keys of Topic.Retention.
var keptKeys = slices.Concat(retentionKeys, tieringKeys)

// expiryKeys are the broker keys that delete state when their value is too low, with that state.
// No topic can override them, so restore can only tell the operator what to set.
var expiryKeys = []struct{ key, deletes string }{
	{offsetsRetentionKey, "committed offsets"},
	{"transactional.id.expiration.ms", "transactional ids"},
	{"producer.id.expiration.ms", "the state of idempotent producers"},
}

// cleanerKey turns compaction off for all topics of a broker.
const cleanerKey = "log.cleaner.enable"

// settingKeys are the broker keys whose values a manifest has.
func settingKeys() (keys []string) {
	for _, k := range expiryKeys {
		keys = append(keys, k.key)
	}
	return append(keys, cleanerKey)
}

// nodeConfig is a node's file together with the config records of a backup.
type nodeConfig struct {
	file    *config.Config
	dynamic config.Dynamic
	topics  map[string]map[string]string
}

// newNodeConfig leaves out the records of single brokers: a partition may move to another one.
func newNodeConfig(file *config.Config, records []metadata.Record) *nodeConfig {
	n := &nodeConfig{file: file, topics: map[string]map[string]string{}}
	n.dynamic.Cluster = map[string]string{}
	for _, r := range records {
		switch c, _ := r.(*metadata.ConfigRecord); {
		case c == nil || c.Value == nil:
		case c.ResourceType == metadata.ResourceBroker && c.ResourceName == "":
			n.dynamic.Cluster[c.Name] = *c.Value
		case c.ResourceType == metadata.ResourceTopic:
			if n.topics[c.ResourceName] == nil {
				n.topics[c.ResourceName] = map[string]string{}
			}
			n.topics[c.ResourceName][c.Name] = *c.Value
		}
	}
	return n
}

func (n *nodeConfig) topic(name string) config.TopicConfig {
	return n.file.TopicConfig(n.topics[name], n.dynamic)
}

// overrides returns the topic configs that give each topic its retention of the backup on this
// node. A topic gets none where the node's value is the same, and so follows later changes.
func (n *nodeConfig) overrides(topics []Topic) (records []metadata.Record) {
	for _, t := range topics {
		for _, key := range keptKeys {
			value, ok := t.Retention[key]
			if ok && config.FindTopic(key).Normal(value) != n.topic(t.Name).Value(key) {
				records = append(records, &metadata.ConfigRecord{
					ResourceType: metadata.ResourceTopic, ResourceName: t.Name, Name: key, Value: &value,
				})
			}
		}
	}
	return records
}

// describeOverrides returns one line for each key and value among topic configs.
func describeOverrides(records []metadata.Record) (lines []string) {
	var settings []string
	topics := map[string][]string{}
	for _, r := range records {
		c := r.(*metadata.ConfigRecord)
		setting := c.Name + "=" + *c.Value
		if topics[setting] == nil {
			settings = append(settings, setting)
		}
		topics[setting] = append(topics[setting], c.ResourceName)
	}
	for _, setting := range settings {
		lines = append(lines, setting+" for "+listTopics(topics[setting]))
	}
	return lines
}

// listTopics names the first few topics and counts the others.
func listTopics(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// settingWarnings names the broker keys with which this node deletes more than the source did.
func (n *nodeConfig) settingWarnings(source map[string]string) (warnings []string) {
	warn := func(key, own, effect string) {
		warnings = append(warnings, fmt.Sprintf("this node has %s=%s and would %s: set %s=%s, as in "+
			"the source cluster, before you start it", key, own, effect, key, source[key]))
	}
	for _, k := range expiryKeys {
		if k.key == offsetsRetentionKey && !n.file.HasKafkaDefaults() && !n.file.IsSet(k.key) {
			continue // offsets do not expire by time
		}
		text, _ := n.file.BrokerValue(k.key, n.dynamic)
		own, _ := strconv.ParseInt(text, 10, 64) // config.Parse has checked it
		if theirs, err := strconv.ParseInt(source[k.key], 10, 64); err == nil && own < theirs {
			warn(k.key, text, "delete "+k.deletes+" earlier")
		}
	}
	own, _ := n.file.BrokerValue(cleanerKey, n.dynamic)
	if strings.EqualFold(source[cleanerKey], "false") && strings.EqualFold(own, "true") {
		warn(cleanerKey, own, "compact records that the source kept")
	}
	return warnings
}

// unknownRetentionWarnings are for a backup of an earlier release, which has only the configs that
// were set at run time.
func (n *nodeConfig) unknownRetentionWarnings(m *Manifest) (warnings []string) {
	var inherited []metadata.Record
	for _, t := range m.Topics {
		for _, key := range []string{"cleanup.policy", "retention.ms", "retention.bytes"} {
			_, isOwn := n.topics[t.Name][key]
			if t.Retention == nil && !isOwn && !config.IsInternal(t.Name) {
				value := n.topic(t.Name).Value(key)
				inherited = append(inherited, &metadata.ConfigRecord{ResourceName: t.Name, Name: key,
					Value: &value})
			}
		}
	}
	if inherited != nil {
		warnings = append(warnings, "the backup lacks the retention and cleanup policy from the "+
			"source's "+
			"server.properties. This node will apply "+strings.Join(describeOverrides(inherited), "; ")+
			". If the source kept more, copy its log.retention.*, log.cleanup.policy and log.cleaner.* "+
			"keys to every broker before you start one")
	}
	hasState := slices.ContainsFunc(m.Topics, func(t Topic) bool { return config.IsInternal(t.Name) })
	if m.Settings == nil && hasState {
		warnings = append(warnings, "the backup lacks the source's "+strings.Join(settingKeys(), ", ")+
			": set the source's values on every broker before you start one")
	}
	return warnings
}
