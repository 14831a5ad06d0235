package config

import (
	"strconv"
	"strings"
	"time"
)

// ReplicationRates are how many bytes a second a broker may replicate (KIP-73): as a leader, as a follower, and from one log
// directory to another. They are set while brokers run, and only then.
type ReplicationRates struct{ Leader, Follower, LogDirs int64 }

// ReplicationRates are those that hold for this broker.
func (c *Config) ReplicationRates(dynamic Dynamic) ReplicationRates {
	return ReplicationRates{
		Leader:   dynamic.onlyLong("leader.replication.throttled.rate"),
		Follower: dynamic.onlyLong("follower.replication.throttled.rate"),
		LogDirs:  dynamic.onlyLong("replica.alter.log.dirs.io.max.bytes.per.second"),
	}
}

// onlyLong is the value of a key that has no place in a file.
func (d Dynamic) onlyLong(key string) int64 {
	value, isSet := d.Broker[key]
	if !isSet {
		value, isSet = d.Cluster[key]
	}
	if !isSet {
		value = dynamicOnlyKeysByName[key].Default
	}
	n, _ := strconv.ParseInt(strings.TrimSpace(value), 10, 64) // checked when it was set
	return n
}

// IsThrottled reports whether the rates of a broker concern its replica of a partition of the topic: when it leads, and when it
// follows.
func (t TopicConfig) IsThrottled(partition, broker int32) (leading, following bool) {
	return isListed(t.overrides["leader.replication.throttled.replicas"], partition, broker),
		isListed(t.overrides["follower.replication.throttled.replicas"], partition, broker)
}

// isListed looks a replica up in a list that checkThrottledReplicas allows.
func isListed(list string, partition, broker int32) bool {
	for _, item := range SplitList(list) {
		p, b, _ := strings.Cut(item, ":")
		if item == "*" || isNumber(p, partition) && isNumber(b, broker) {
			return true
		}
	}
	return false
}

func isNumber(text string, n int32) bool {
	parsed, err := strconv.ParseInt(text, 10, 32)
	return err == nil && int32(parsed) == n
}

// ReplicationWindows are in how many windows replication between brokers is counted, and their length; and the same of copies
// between log directories.
func (c *Config) ReplicationWindows() (brokers int, length time.Duration, dirs int, dirsLength time.Duration) {
	return int(c.long("replication.quota.window.num")), c.seconds("replication.quota.window.size.seconds"),
		int(c.long("alter.log.dirs.replication.quota.window.num")), c.seconds("alter.log.dirs.replication.quota.window.size.seconds")
}
