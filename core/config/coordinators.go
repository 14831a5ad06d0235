package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The topics that belong to the brokers.
const (
	ConsumerOffsets  = "__consumer_offsets"
	TransactionState = "__transaction_state"
	ShareGroupState  = "__share_group_state"
)

// IsInternal reports whether a topic belongs to the brokers.
func IsInternal(topic string) bool {
	return topic == ConsumerOffsets || topic == TransactionState || topic == ShareGroupState
}

// InternalTopic is how the topic of a coordinator is created.
type InternalTopic struct {
	Name              string
	Partitions        int32
	ReplicationFactor int16
	Overrides         []Override
}

// Override is a topic's own value of a key.
type Override struct {
	Key, Value string
}

// Internal is InternalAmong before any broker has registered.
func (c *Config) Internal(topic string) *InternalTopic {
	return c.InternalAmong(c.ExpectedBrokers(0, false), topic)
}

// InternalAmong is how a topic that the brokers need is created in a cluster of so many expected
// brokers; nil for any other topic.
func (c *Config) InternalAmong(brokers int, topic string) *InternalTopic {
	switch topic {
	case ConsumerOffsets:
		return c.offsetsTopic(brokers)
	case TransactionState:
		return c.transactionTopic(brokers)
	case ShareGroupState:
		return c.shareTopic(brokers)
	case RemoteLogMetadata:
		return c.RemoteMetadataTopic(brokers)
	}
	return nil
}

func (c *Config) offsetsTopic(brokers int) *InternalTopic {
	return &InternalTopic{
		Name:              ConsumerOffsets,
		Partitions:        c.int32("offsets.topic.num.partitions"),
		ReplicationFactor: c.ReplicationFactor(KeyOffsetsReplicas, brokers),
		Overrides: []Override{
			{"cleanup.policy", "compact"},
			{"compression.type", "producer"},
			{"segment.bytes", c.text("offsets.topic.segment.bytes")},
		},
	}
}

func (c *Config) transactionTopic(brokers int) *InternalTopic {
	replicas := c.ReplicationFactor(keyTxnReplicas, brokers)
	return &InternalTopic{
		Name:              TransactionState,
		Partitions:        c.int32("transaction.state.log.num.partitions"),
		ReplicationFactor: replicas,
		Overrides: []Override{
			{"cleanup.policy", "compact"},
			{"compression.type", "uncompressed"},
			{"min.insync.replicas", c.coordinatorMinISR(keyTxnMinISR, replicas)},
			{"segment.bytes", c.text("transaction.state.log.segment.bytes")},
			{"unclean.leader.election.enable", "false"},
		},
	}
}

func (c *Config) shareTopic(brokers int) *InternalTopic {
	replicas := c.ReplicationFactor(keyShareReplicas, brokers)
	return &InternalTopic{
		Name:              ShareGroupState,
		Partitions:        c.int32("share.coordinator.state.topic.num.partitions"),
		ReplicationFactor: replicas,
		Overrides: []Override{
			{"cleanup.policy", "delete"}, // records tell of changes: the last one of a key is not enough
			{"compression.type", "producer"},
			{"min.insync.replicas", c.coordinatorMinISR(keyShareMinISR, replicas)},
			{"retention.ms", "-1"},
			{"segment.bytes", c.text("share.coordinator.state.topic.segment.bytes")},
		},
	}
}

// Groups is what the group coordinator obeys.
type Groups struct {
	MinSessionTimeout      time.Duration
	MaxSessionTimeout      time.Duration
	InitialRebalanceDelay  time.Duration
	MaxSize                int // members of a group
	OffsetMetadataMaxBytes int
	OffsetsRetention       time.Duration
	RetentionCheckInterval time.Duration
	CommitTimeout          time.Duration
	LoadBufferSize         int
	Codec                  int8 // of __consumer_offsets, by number

	// Of groups of the consumer protocol (KIP-848).
	Consumer             bool // there are such
	Assignors            []string
	ConsumerMaxSize      int // members of a group
	Upgrade              bool
	Downgrade            bool
	RegexRefreshInterval time.Duration

	ShareMaxSize int // members of a share group (KIP-932)

	Streams        bool // there are streams groups (KIP-1071)
	StreamsMaxSize int  // members of a group
}

// Shares is what concerns share groups beyond their members.
type Shares struct {
	Version            int16 // the level of share.version that a new cluster runs
	MaxSessions        int
	UpdatesPerSnapshot int
	WriteTimeout       time.Duration
	LoadBufferSize     int
	PruneInterval      time.Duration
	ColdInterval       time.Duration
}

func (c *Config) deriveShares() {
	c.Shares = Shares{
		Version:            int16(c.long("internal.share.version")),
		MaxSessions:        int(c.long("group.share.max.share.sessions")),
		UpdatesPerSnapshot: int(c.long("share.coordinator.snapshot.update.records.per.snapshot")),
		WriteTimeout:       c.millis("share.coordinator.write.timeout.ms"),
		LoadBufferSize:     int(c.long("share.coordinator.load.buffer.size")),
		PruneInterval:      c.millis("share.coordinator.state.topic.prune.interval.ms"),
		ColdInterval:       c.millis("share.coordinator.cold.partition.snapshot.interval.ms"),
	}
}

func (c *Config) deriveGroups() {
	c.Groups = Groups{
		MinSessionTimeout:      c.millis("group.min.session.timeout.ms"),
		MaxSessionTimeout:      c.millis("group.max.session.timeout.ms"),
		InitialRebalanceDelay:  c.millis("group.initial.rebalance.delay.ms"),
		MaxSize:                int(c.long("group.max.size")),
		OffsetMetadataMaxBytes: int(c.long("offset.metadata.max.bytes")),
		OffsetsRetention:       c.minutes("offsets.retention.minutes"),
		RetentionCheckInterval: c.millis("offsets.retention.check.interval.ms"),
		CommitTimeout:          c.millis("offsets.commit.timeout.ms"),
		LoadBufferSize:         int(c.long("offsets.load.buffer.size")),
		Codec:                  int8(c.long("offsets.topic.compression.codec")),
		Consumer:               slices.Contains(c.list("group.coordinator.rebalance.protocols"), "consumer"),
		Assignors:              c.assignors(),
		ConsumerMaxSize:        int(c.long("group.consumer.max.size")),
		RegexRefreshInterval:   c.millis("group.consumer.regex.refresh.interval.ms"),
		ShareMaxSize:           int(c.long("group.share.max.size")),
		Streams: slices.Contains(
			c.list("group.coordinator.rebalance.protocols"), "streams",
		),
		StreamsMaxSize: int(c.long("group.streams.max.size")),
	}
	policy := strings.ToLower(c.text("group.consumer.migration.policy"))
	c.Groups.Upgrade = policy == "bidirectional" || policy == "upgrade"
	c.Groups.Downgrade = policy == "bidirectional" || policy == "downgrade"
}

// The classes of the assignors, by which Kafka takes them as well.
const (
	rangeAssignor   = "org.apache.kafka.coordinator.group.assignor.RangeAssignor"
	uniformAssignor = "org.apache.kafka.coordinator.group.assignor.UniformAssignor"
)

// assignors are the names of the assignors that consumers can choose.
func (c *Config) assignors() []string {
	names := c.list("group.consumer.assignors")
	for i, name := range names {
		switch name {
		case rangeAssignor:
			names[i] = "range"
		case uniformAssignor:
			names[i] = "uniform"
		}
	}
	return names
}

// checkGroups says what is wrong with the keys of consumer groups together.
func (c *Config) checkGroups() error {
	if policy := strings.ToLower(c.text("group.consumer.migration.policy")); !slices.Contains([]string{"bidirectional", "disabled", "downgrade", "upgrade"}, policy) {
		return fmt.Errorf("group.consumer.migration.policy: %q is not one of bidirectional, "+
			"upgrade, downgrade, disabled", policy)
	}
	if !slices.Contains(c.list("group.coordinator.rebalance.protocols"), "classic") {
		return errors.New("group.coordinator.rebalance.protocols: the list must include classic")
	}
	if len(c.Groups.Assignors) == 0 {
		return errors.New("group.consumer.assignors: at least one is needed")
	}
	return errors.Join(c.checkPace("group.consumer."), c.checkPace("group.streams."), c.checkStreams())
}

// checkStreams says whether the values for all streams groups are ones that a group may have.
func (c *Config) checkStreams() error {
	if n, most := c.long("group.streams.num.standby.replicas"), c.long("group.streams.max.standby.replicas"); n > most {
		return fmt.Errorf("group.streams.num.standby.replicas: %d is more than group.streams.max.standby.replicas, which is %d", n, most)
	}
	if n, least := c.long("group.streams.task.offset.interval.ms"), c.long("group.streams.min.task.offset.interval.ms"); n < least {
		return fmt.Errorf("group.streams.task.offset.interval.ms: %d is less than group.streams.min.task.offset.interval.ms, which is %d", n, least)
	}
	return nil
}

// checkPace says what is wrong with the times of one kind of groups.
func (c *Config) checkPace(kind string) error {
	for _, name := range []string{"assignment.interval.ms", "heartbeat.interval.ms", "session.timeout.ms"} {
		least, most, n := c.long(kind+"min."+name), c.long(kind+"max."+name), c.long(kind+name)
		if n < least || n > most {
			return fmt.Errorf(
				"%s: %d is not between %smin.%s, which is %d, and %smax.%s, which is %d", kind+name, n, kind,
				name, least, kind, name, most,
			)
		}
	}
	if c.long(kind+"session.timeout.ms") <= c.long(kind+"heartbeat.interval.ms") {
		return fmt.Errorf("%ssession.timeout.ms must be greater than %sheartbeat.interval.ms", kind, kind)
	}
	return nil
}

// Transactions is what the transaction coordinator obeys, and who writes to transactions.
type Transactions struct {
	MaxTimeoutMs       int32
	ExpirationMs       int64 // of a transactional id
	AbortInterval      time.Duration
	ExpirationInterval time.Duration
	LoadBufferSize     int
	AddRetryBackoff    time.Duration
	AddRetryMax        time.Duration
}

func (c *Config) deriveTransactions() {
	c.Transactions = Transactions{
		MaxTimeoutMs:       c.int32("transaction.max.timeout.ms"),
		ExpirationMs:       c.long("transactional.id.expiration.ms"),
		AbortInterval:      c.millis("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
		ExpirationInterval: c.millis("transaction.remove.expired.transaction.cleanup.interval.ms"),
		LoadBufferSize:     int(c.long("transaction.state.log.load.buffer.size")),
		AddRetryBackoff:    c.millis("add.partitions.to.txn.retry.backoff.ms"),
		AddRetryMax:        c.millis("add.partitions.to.txn.retry.backoff.max.ms"),
	}
}

// TransactionVerification is transaction.partition.verification.enable.
func (c *Config) TransactionVerification(dynamic Dynamic) bool {
	return c.dynamicText("transaction.partition.verification.enable", dynamic) == "true"
}
