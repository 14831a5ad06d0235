package transient

import "github.com/twmb/franz-go/pkg/kmsg"

// The errors that several APIs have.
const (
	notLeader         = "NOT_LEADER_OR_FOLLOWER"
	noLeader          = "LEADER_NOT_AVAILABLE"
	oldLeaderEpoch    = "FENCED_LEADER_EPOCH"
	newLeaderEpoch    = "UNKNOWN_LEADER_EPOCH"
	unknownTopic      = "UNKNOWN_TOPIC_OR_PARTITION" // a restarted broker's metadata is behind
	unknownTopicID    = "UNKNOWN_TOPIC_ID"
	storageError      = "KAFKA_STORAGE_ERROR"
	moved             = "NOT_COORDINATOR"
	loading           = "COORDINATOR_LOAD_IN_PROGRESS"
	unavailable       = "COORDINATOR_NOT_AVAILABLE"
	concurrent        = "CONCURRENT_TRANSACTIONS"
	rebalancing       = "REBALANCE_IN_PROGRESS"
	oldGeneration     = "ILLEGAL_GENERATION"
	staleMemberEpoch  = "STALE_MEMBER_EPOCH"
	fencedMemberEpoch = "FENCED_MEMBER_EPOCH"
	noShareSession    = "SHARE_SESSION_NOT_FOUND"
	wrongShareEpoch   = "INVALID_SHARE_SESSION_EPOCH"
)

// groupHeartbeat is the errors of the consumer, share and streams protocols.
var groupHeartbeat = []entry{
	rejected(moved), rejected(loading), rejected(unavailable),
	rejected(fencedMemberEpoch, hasMemberEpoch), applied(unavailable),
}

// table has the likeliest error of each API first. A coordinator has applied a request if it
// returns COORDINATOR_NOT_AVAILABLE because the replication of its write times out, or
// NOT_COORDINATOR because it resigns during that replication.
var table = map[kmsg.Key][]entry{
	kmsg.Produce: {
		rejected(notLeader),
		applied("REQUEST_TIMED_OUT", awaitsReplicas),
		rejected("NOT_ENOUGH_REPLICAS", awaitsReplicas),
		applied(notLeader, awaitsReplicas), // the leader resigns while the request waits
		applied("NOT_ENOUGH_REPLICAS_AFTER_APPEND", awaitsReplicas),
		rejected(unknownTopic),
		rejected(storageError, since(4)),
		rejected(unknownTopicID, since(13)),
		rejected(concurrent, addsPartitions),
	},
	kmsg.Fetch: {
		rejected(notLeader),
		rejected(oldLeaderEpoch, since(9)),
		rejected("FETCH_SESSION_ID_NOT_FOUND", continuesSession),
		rejected(newLeaderEpoch, since(9)),
		rejected(unknownTopic),
		rejected(unknownTopicID, since(13)),
		rejected(storageError, since(6)),
		rejected("INVALID_FETCH_SESSION_EPOCH", continuesSession),
	},
	kmsg.ListOffsets: {
		rejected(notLeader),
		// A new leader's high watermark is behind (KIP-207).
		rejected("OFFSET_NOT_AVAILABLE", since(5), needsHighWatermark),
		rejected(noLeader, before(5), needsHighWatermark),
		rejected(oldLeaderEpoch, since(4)),
		rejected(newLeaderEpoch, since(4)),
		rejected(unknownTopic), rejected(storageError),
		rejected("REQUEST_TIMED_OUT", searchesByTime), // in tiered storage
	},
	kmsg.OffsetForLeaderEpoch: {
		rejected(notLeader),
		rejected(oldLeaderEpoch, since(2)),
		rejected(newLeaderEpoch, since(2)),
		rejected(unknownTopic), rejected(storageError),
	},
	// These are errors of whole topics. Partitions without a leader are part of a normal response.
	kmsg.Metadata: {
		rejected(unknownTopic, not(hasTopicIDs)),
		rejected(noLeader, not(hasTopicIDs)),
		rejected(unknownTopicID, hasTopicIDs),
	},
	kmsg.FindCoordinator: {rejected(unavailable)},

	kmsg.JoinGroup: {
		rejected(moved), rejected(loading), rejected(unavailable),
		rejected(rebalancing), // the group changes to the consumer protocol
	},
	kmsg.SyncGroup: {
		rejected(rebalancing), rejected(moved), rejected(unavailable), rejected(oldGeneration),
		rejected(loading),
	},
	// A loading coordinator accepts a Heartbeat.
	kmsg.Heartbeat: {
		rejected(rebalancing), rejected(moved), rejected(unavailable), rejected(oldGeneration),
	},
	kmsg.LeaveGroup: {rejected(moved), rejected(loading), rejected(unavailable)},
	kmsg.OffsetCommit: {
		rejected(moved), rejected(rebalancing, isOfClassicMember), rejected(loading),
		rejected(unavailable), applied(unavailable),
		rejected(oldGeneration, isOfClassicMember), rejected(staleMemberEpoch, isOfModernMember),
		applied(moved), rejected(unknownTopic), rejected(unknownTopicID, since(10)),
	},
	kmsg.OffsetFetch: {
		rejected(loading), rejected(moved), rejected("UNSTABLE_OFFSET_COMMIT", requiresStable),
		rejected(unavailable), rejected(staleMemberEpoch, hasMemberEpoch),
		rejected(unknownTopicID, since(10)),
	},
	kmsg.ConsumerGroupHeartbeat: groupHeartbeat,
	kmsg.ShareGroupHeartbeat:    groupHeartbeat,
	kmsg.StreamsGroupHeartbeat:  groupHeartbeat,

	kmsg.ShareFetch: {
		rejected(notLeader), rejected(noShareSession, continuesSession),
		rejected(wrongShareEpoch, continuesSession), rejected(unknownTopic),
		rejected(unknownTopicID), rejected(storageError),
		rejected("SHARE_SESSION_LIMIT_REACHED", opensSession),
	},
	kmsg.ShareAcknowledge: {
		rejected(notLeader), rejected(noShareSession), rejected(wrongShareEpoch, continuesSession),
		rejected(unknownTopic), rejected(unknownTopicID), rejected(storageError),
	},

	// A broker without a block of producer ids is loading, also for an idempotent producer.
	kmsg.InitProducerID: {
		rejected(loading), rejected(concurrent, isTransactional), rejected(moved, isTransactional),
		rejected(unavailable, isTransactional), applied(unavailable, isTransactional),
	},
	kmsg.AddPartitionsToTxn: {
		rejected(concurrent), rejected(moved), rejected(loading), rejected(unavailable),
		applied(unavailable), rejected(unknownTopic),
	},
	kmsg.AddOffsetsToTxn: {
		rejected(concurrent), rejected(moved), rejected(loading), rejected(unavailable),
		applied(unavailable),
	},
	kmsg.TxnOffsetCommit: {
		rejected(moved), rejected(loading, since(2)), rejected(unavailable), applied(unavailable),
		rejected(oldGeneration, isOfMember, either(before(6), isOfClassicMember)),
		rejected(staleMemberEpoch, since(6), isOfModernMember),
		rejected(concurrent, since(5)), // the request also adds its partition (KIP-890)
		applied(moved), rejected(unknownTopic), rejected(unknownTopicID, since(6)),
	},
	kmsg.EndTxn: {
		rejected(moved), rejected(loading), rejected(unavailable), applied(unavailable),
		rejected(concurrent), applied(moved),
	},
}
