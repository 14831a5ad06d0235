package config

import (
	"strconv"
	"time"
)

// RemoteLogMetadata is the topic with the metadata of remote segments. As in Kafka, IsInternal is
// false for it: brokers write it with Produce requests.
const RemoteLogMetadata = "__remote_log_metadata"

// TieredEnabled is remote.log.storage.system.enable.
func (c *Config) TieredEnabled() bool { return c.boolean(KeyTieredStorage) }

// RemoteRequestTimeout is remote.log.storage.request.timeout.ms.
func (c *Config) RemoteRequestTimeout() time.Duration { return c.millis(keyRemoteTimeout) }

// RemoteMetadataTopic returns how __remote_log_metadata is created in a cluster of so many
// expected brokers.
//
// Kafka's default of three replicas stops tiering in a smaller cluster. So the default follows the
// brokers with each defaults.profile.
func (c *Config) RemoteMetadataTopic(brokers int) *InternalTopic {
	replicas, minISR := c.long(keyRemoteReplicas), c.long(keyRemoteMinISR)
	if !c.IsSet(keyRemoteReplicas) {
		replicas = min(replicas, max(int64(brokers), int64(c.ReplicationFactor(KeyOffsetsReplicas, 1))))
	}
	if !c.IsSet(keyRemoteMinISR) && replicas < 3 {
		minISR = 1
	}
	return &InternalTopic{
		Name:              RemoteLogMetadata,
		Partitions:        c.int32(remoteTopicPrefix + "num.partitions"),
		ReplicationFactor: int16(replicas),
		Overrides: []Override{
			{"cleanup.policy", "delete"},
			{"flush.messages", "1"},
			{"min.insync.replicas", strconv.FormatInt(minISR, 10)},
			{"remote.storage.enable", "false"},
			{"retention.bytes", "-1"},
			{"retention.ms", c.text(remoteTopicPrefix + "retention.ms")},
			{"unclean.leader.election.enable", "false"},
		},
	}
}
