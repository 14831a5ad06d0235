package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Special values of retention and copy lag.
const (
	unlimited        = -1
	asTotalRetention = -2 // of local.retention.*
	asLocalRetention = -1 // of remote.copy.lag.*
)

// Tiering is a topic's settings of tiered storage, with special values resolved. A negative limit
// or lag never applies.
type Tiering struct {
	Enabled, CopyDisabled, DeleteOnDisable bool

	LocalRetentionMs, LocalRetentionBytes int64
	CopyLagMs, CopyLagBytes               int64
}

// Tiering returns the topic's settings of tiered storage.
func (t TopicConfig) Tiering() Tiering {
	return Tiering{
		Enabled:             t.Bool("remote.storage.enable"),
		CopyDisabled:        t.Bool("remote.log.copy.disable"),
		DeleteOnDisable:     t.Bool("remote.log.delete.on.disable"),
		LocalRetentionMs:    t.localRetention("ms"),
		LocalRetentionBytes: t.localRetention("bytes"),
		CopyLagMs:           t.copyLag("ms"),
		CopyLagBytes:        t.copyLag("bytes"),
	}
}

// localRetention returns the local limit in "ms" or "bytes". It is never above the total limit,
// even if a broker's default changed after the topic's configs were checked.
func (t TopicConfig) localRetention(unit string) int64 {
	local, total := t.Long("local.retention."+unit), max(t.Long("retention."+unit), unlimited)
	if local == asTotalRetention || exceeds(local, total) || t.Bool("remote.log.copy.disable") {
		return total
	}
	return local
}

func (t TopicConfig) copyLag(unit string) int64 {
	lag, local := t.Long("remote.copy.lag."+unit), t.localRetention(unit)
	if lag == asLocalRetention || exceeds(lag, local) {
		return local
	}
	return lag
}

// exceeds compares two limits, either of which may be unlimited.
func exceeds(a, b int64) bool { return b >= 0 && (a == unlimited || a > b) }

// CheckTiering returns why a topic may not have these configs. wasTiered is the topic's current
// remote.storage.enable.
func (t TopicConfig) CheckTiering(topic string, wasTiered bool) error {
	if !wasTiered && topic != RemoteLogMetadata && !t.Bool("remote.storage.enable") {
		return nil // the usual case: one request may create thousands of topics
	}
	x := t.Tiering()
	isCompacted := slices.Contains(SplitList(t.Value("cleanup.policy")), "compact")
	switch {
	case topic == RemoteLogMetadata && isCompacted && t.config.TieredEnabled():
		return fmt.Errorf("cleanup.policy: %s cannot be compacted: its records have no keys", topic)
	case !x.Enabled && wasTiered && !x.DeleteOnDisable:
		return errors.New("remote.storage.enable: false deletes the topic's remote records, and " +
			"needs remote.log.delete.on.disable=true. To keep them readable and stop copying, " +
			"keep remote.storage.enable=true and set remote.log.copy.disable=true")
	case !x.Enabled:
		return nil
	case !t.config.TieredEnabled():
		return fmt.Errorf("remote.storage.enable: tiered storage is disabled on controller %d; "+
			"set %s=true on all brokers and controllers", t.config.NodeID, KeyTieredStorage)
	case !CanBeTiered(topic):
		return fmt.Errorf("remote.storage.enable: internal topic %s cannot use tiered storage", topic)
	case isCompacted:
		return fmt.Errorf("remote.storage.enable: a topic with cleanup.policy=%s cannot use tiered "+
			"storage; the policy must be delete or empty", t.Value("cleanup.policy"))
	}
	return t.CheckLocalRetention()
}

// CanBeTiered reports whether a topic of that name may use tiered storage.
func CanBeTiered(topic string) bool { return !IsInternal(topic) && topic != RemoteLogMetadata }

// CheckLocalRetention compares the local retention with the total retention and the copy lag.
func (t TopicConfig) CheckLocalRetention() error {
	return cmp.Or(t.checkLocalRetention("bytes"), t.checkLocalRetention("ms"))
}

func (t TopicConfig) checkLocalRetention(unit string) error {
	localKey, totalKey, lagKey := "local.retention."+unit, "retention."+unit, "remote.copy.lag."+unit
	local, total, lag := t.Long(localKey), t.Long(totalKey), t.Long(lagKey)
	switch {
	case local == unlimited && total >= 0:
		return fmt.Errorf("%s: -1 (no limit) is above %s", t.setAs(localKey), t.stated(totalKey))
	case exceeds(local, total):
		return fmt.Errorf("%s: %d is above %s", t.setAs(localKey), local, t.stated(totalKey))
	case t.Bool("remote.log.copy.disable") && local != asTotalRetention && local != total:
		return fmt.Errorf("%s: %d must be -2 or equal to %s, while remote.log.copy.disable is true",
			t.setAs(localKey), local, t.stated(totalKey))
	case lag > 0 && exceeds(lag, t.localRetention(unit)):
		return fmt.Errorf("%s: %d is above the effective %s, which is %d",
			t.setAs(lagKey), lag, localKey, t.localRetention(unit))
	}
	return nil
}

// setAs returns the name under which a topic key has its value: its own, or a broker key's.
func (t TopicConfig) setAs(key string) string {
	chain := t.Chain(key)
	if len(chain) > 0 && chain[0].Source != SourceDefault && chain[0].Name == firstSynonym(key) {
		return chain[0].Name
	}
	return key
}

func (t TopicConfig) stated(key string) string {
	return fmt.Sprintf("%s, which is %s", t.setAs(key), t.Value(key))
}
