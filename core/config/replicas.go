package config

import (
	"math"
	"strconv"
)

// The keys that decide how many replicas a topic gets, and how many of them a write waits for.
const (
	keyDefaultReplicas = "default.replication.factor"
	keyOffsetsReplicas = "offsets.topic.replication.factor"
	keyTxnReplicas     = "transaction.state.log.replication.factor"
	keyTxnMinISR       = "transaction.state.log.min.isr"
	keyShareReplicas   = "share.coordinator.state.topic.replication.factor"
	keyShareMinISR     = "share.coordinator.state.topic.min.isr"
)

var replicationKeys = []string{
	keyDefaultReplicas, "min.insync.replicas", keyOffsetsReplicas, keyTxnReplicas, keyTxnMinISR,
	keyShareReplicas, keyShareMinISR, keyRemoteReplicas, keyRemoteMinISR,
}

// fullReplicas is the replication factor with which min.insync.replicas=2 survives one failure.
const fullReplicas = 3

// ReplicationValues calls f with each key of replication that the node's file sets.
func (c *Config) ReplicationValues(f func(key string, value int16)) {
	for _, key := range replicationKeys {
		if c.IsSet(key) {
			f(key, int16(min(c.long(key), math.MaxInt16)))
		}
	}
}

// NumVoters is the number of controllers that the node's file names.
func (c *Config) NumVoters() int { return max(len(c.Voters), len(c.BootstrapServers)) }

// FewestBrokers is the number of brokers that the cluster has once it has started, as far as the
// node's file shows that. Files for a single broker set offsets.topic.replication.factor, because
// Apache Kafka needs that. Any other cluster is taken to have a broker for each voter.
func (c *Config) FewestBrokers() int {
	if c.IsSet(keyOffsetsReplicas) {
		return int(c.long(keyOffsetsReplicas))
	}
	return c.NumVoters()
}

// ReplicationFactor is the value of default.replication.factor, or of an internal topic's key, in
// a cluster of so many registered brokers.
//
// The default is a replica on each broker, up to three. The registered brokers alone are too few
// while a new cluster starts. FewestBrokers alone is too low after a cluster has grown.
func (c *Config) ReplicationFactor(key string, brokers int) int16 {
	if c.IsSet(key) || c.hasKafkaDefaults {
		return int16(c.long(key))
	}
	return int16(min(fullReplicas, max(brokers, c.FewestBrokers())))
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
