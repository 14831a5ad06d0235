package backup

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
)

// With Lockstep's defaults, a restored or promoted cluster is as safe as a new one, and deletes
// nothing that its source would have kept.

const offsetsRetentionKey = "offsets.retention.minutes"

// dropSingleCopy removes the values min.insync.replicas=1 that a source has stored by itself, from
// its defaults or the keys of a single node. The new cluster then takes them from its own files.
// An upgrade has given that value to each topic of two replicas, which now gets a third.
func dropSingleCopy(
	cfg *config.Config, topics []Topic, records []metadata.Record,
) []metadata.Record {
	if cfg.HasKafkaDefaults() {
		return records
	}
	hasTwoReplicas := map[string]bool{}
	for _, t := range topics {
		hasTwoReplicas[t.Name] = len(t.Partitions) > 0 && len(t.Partitions[0].Replicas) == 2
	}
	isConfirmed := newNodeConfig(cfg, records).dynamic.Cluster[config.KeyMinISRConfirmed] == "true"
	return slices.DeleteFunc(records, func(r metadata.Record) bool {
		c, _ := r.(*metadata.ConfigRecord)
		if c == nil || c.Name != config.KeyMinISR || deref(c.Value) != "1" {
			return false
		}
		if c.ResourceType == metadata.ResourceTopic {
			if keys, _ := config.ReplicationKeysOf(c.ResourceName); keys.MinISR != config.KeyMinISR {
				value, _ := cfg.Value(keys.MinISR)
				return value != "1"
			}
			return hasTwoReplicas[c.ResourceName]
		}
		return c.ResourceType == metadata.ResourceBroker && c.ResourceName == "" && !isConfirmed
	})
}

// checkDeletions fails if a broker may delete records or offsets that the source kept. node lacks
// the overrides.
func (r *restore) checkDeletions(
	node *nodeConfig, overrides []metadata.Record, now time.Time,
) error {
	if r.o.AcceptDeletions || !r.o.Config.Broker || r.o.Config.HasKafkaDefaults() {
		return nil
	}
	reasons := slices.Concat(r.differenceWarnings(node.stricter(overrides)),
		node.unknownRetentionWarnings(r.from), node.settingWarnings(r.from.Settings),
		node.offsetsAgeWarnings(r.from, now))
	if reasons == nil {
		return nil
	}
	return errors.New(strings.Join(reasons, ". Also, ") + ". Nothing was changed. Correct the " +
		"configuration, or pass --accept-deletions to proceed with it")
}

// stricter returns the overrides without which the node would delete more than the source.
func (n *nodeConfig) stricter(overrides []metadata.Record) (found []metadata.Record) {
	for _, r := range overrides {
		c := r.(*metadata.ConfigRecord)
		own := n.topic(c.ResourceName).Value(c.Name)
		mine, _ := strconv.ParseInt(own, 10, 64) // 0 for a policy
		theirs, _ := strconv.ParseInt(*c.Value, 10, 64)
		isLimit := slices.Contains([]string{"retention.ms", "retention.bytes"}, c.Name)
		if c.Name == "cleanup.policy" || isLimit && mine >= 0 && (theirs < 0 || mine < theirs) {
			found = append(found, r)
		}
	}
	return found
}

// offsetsAgeWarnings is for a node whose own retention of offsets has passed since the copy.
func (n *nodeConfig) offsetsAgeWarnings(m *Manifest, now time.Time) []string {
	hasOffsets := func(t Topic) bool { return t.Name == config.ConsumerOffsets }
	age := now.Sub(m.Taken)
	if !n.file.IsSet(offsetsRetentionKey) || age < n.file.Groups.OffsetsRetention ||
		!slices.ContainsFunc(m.Topics, hasOffsets) {
		return nil
	}
	return []string{fmt.Sprintf("the committed offsets are as of %s ago, and this node would delete "+
		"them at once: remove %s, or raise it", age.Round(time.Minute), offsetsRetentionKey)}
}
