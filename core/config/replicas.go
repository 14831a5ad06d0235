package config

import (
	"math"
	"strconv"
)

// The keys that decide how many replicas a topic gets, and how many of them a write waits for.
const (
	KeyDefaultReplicas = "default.replication.factor"
	KeyMinISR          = "min.insync.replicas"
	KeyOffsetsReplicas = "offsets.topic.replication.factor"
	keyTxnReplicas     = "transaction.state.log.replication.factor"
	keyTxnMinISR       = "transaction.state.log.min.isr"
	keyShareReplicas   = "share.coordinator.state.topic.replication.factor"
	keyShareMinISR     = "share.coordinator.state.topic.min.isr"

	// KeyMinISRConfirmed is the dynamic default that marks a stored min.insync.replicas=1 as an
	// operator's choice.
	KeyMinISRConfirmed = "min.insync.replicas.confirmed"
)

// With these, a partition survives the loss of one disk, and takes writes while a broker is down.
const (
	FullReplicas = 3
	FullMinISR   = 2
)

// ReplicationKeys are the broker keys from which a topic gets its replication factor and its
// min.insync.replicas.
type ReplicationKeys struct{ Topic, Replicas, MinISR string }

// InternalKeys has an entry for each topic that the brokers create for themselves.
var InternalKeys = []ReplicationKeys{
	{ConsumerOffsets, KeyOffsetsReplicas, KeyMinISR},
	{TransactionState, keyTxnReplicas, keyTxnMinISR},
	{ShareGroupState, keyShareReplicas, keyShareMinISR},
	{RemoteLogMetadata, keyRemoteReplicas, keyRemoteMinISR},
}

// ReplicationKeysOf returns the keys of any topic.
func ReplicationKeysOf(topic string) (keys ReplicationKeys, isInternal bool) {
	for _, k := range InternalKeys {
		if k.Topic == topic {
			return k, true
		}
	}
	return ReplicationKeys{topic, KeyDefaultReplicas, KeyMinISR}, false
}

// AllReplicationKeys returns the name of each such key once.
func AllReplicationKeys() []string {
	names := []string{KeyDefaultReplicas}
	for _, k := range InternalKeys {
		names = append(names, k.MinISR, k.Replicas)
	}
	return names
}

// ReplicationValues calls f with each key of replication that the node's file sets.
func (c *Config) ReplicationValues(f func(key string, value int16)) {
	for _, key := range AllReplicationKeys() {
		if c.IsSet(key) {
			f(key, int16(min(c.long(key), math.MaxInt16)))
		}
	}
}

// NumVoters is the number of controllers that the node's file names.
func (c *Config) NumVoters() int { return max(len(c.Voters), len(c.BootstrapServers)) }

// ExpectedBrokers is the number of brokers for which a topic gets its default replication factor.
//
// The registered brokers are too few while a new cluster starts. So the cluster expects as many as
// offsets.topic.replication.factor says: files for a single broker set that key, because Apache
// Kafka needs that. Otherwise it expects a broker for each voter until clients have a topic.
func (c *Config) ExpectedBrokers(registered int, hasClientTopics bool) int {
	switch {
	case c.IsSet(KeyOffsetsReplicas):
		return max(registered, int(c.long(KeyOffsetsReplicas)))
	case hasClientTopics:
		return max(registered, 1)
	}
	return max(registered, c.NumVoters(), 1)
}

// ReplicationFactor is the value of default.replication.factor, or of an internal topic's key, for
// a number of expected brokers. The default is a replica on each broker, up to three.
func (c *Config) ReplicationFactor(key string, brokers int) int16 {
	if c.IsSet(key) || c.hasKafkaDefaults {
		return int16(c.long(key))
	}
	return int16(min(FullReplicas, brokers))
}

// coordinatorMinISR is the value of a coordinator's min.isr key for a topic of so many replicas.
func (c *Config) coordinatorMinISR(key string, replicas int16) string {
	if c.IsSet(key) || c.hasKafkaDefaults {
		return c.text(key)
	}
	return strconv.FormatInt(min(c.long(key), int64(replicas)), 10)
}

// fewerBrokers ends the description of a key that ReplicationFactor derives.
const fewerBrokers = " The default is lower in a cluster of fewer brokers."
