package event

import (
	"strconv"
	"strings"
)

// GroupType is the protocol that a group's members speak.
type GroupType uint8

// The types of groups. The zero value means that the event is not about a group.
const (
	_ GroupType = iota
	ClassicGroup
	ConsumerGroup // KIP-848
	ShareGroup    // KIP-932
	StreamsGroup  // KIP-1071
)

var groupTypeNames = [...]string{
	ClassicGroup: "classic", ConsumerGroup: "consumer", ShareGroup: "share",
	StreamsGroup: "streams",
}

// String returns the type's name in ListGroups.
func (t GroupType) String() string { return groupTypeNames[t] }

// Reason is why a group, a transaction or a broker changed.
type Reason uint8

// The reasons. The zero value means that the event has none.
const (
	_ Reason = iota

	ReasonJoined           // a new member joined
	ReasonLeft             // a member left, or an administrator removed it
	ReasonSessionTimeout   // a member sent no heartbeat within its session timeout
	ReasonRebalanceTimeout // a member did not rejoin or revoke within its rebalance timeout
	ReasonSyncTimeout      // a member of the classic protocol sent no SyncGroup in time
	ReasonRejoined         // the leader of a classic group rejoined with unchanged metadata
	ReasonSubscription     // a member changed its subscription, assignor or other metadata
	ReasonTopics           // the subscribed topics, their partitions or their racks changed
	ReasonSettings         // a setting changed that the assignment depends on
	ReasonLostAssignment   // the group's log has lost records of the target assignment
	ReasonReplaced         // a static member came back and took the place of its instance id
	ReasonAway             // a static member left, and keeps its assignment until its session ends
	ReasonGroupFull        // the group has more members than its maximum size
	ReasonWriteFailed      // the coordinator could not append the assignment
	ReasonMigration        // a consumer group became a classic group

	ReasonRequested          // a client requested it: DeleteGroups, EndTxn
	ReasonRetention          // an empty group has no unexpired offsets left
	ReasonTransactionTimeout // a transaction was open for longer than transaction.timeout.ms
	ReasonFenced             // InitProducerId fenced the producer of an open transaction

	ReasonSilent // a broker sent neither a metadata fetch nor a heartbeat

	numReasons
)

var reasonNames = [numReasons]string{
	ReasonJoined: "joined", ReasonLeft: "left", ReasonSessionTimeout: "session-timeout",
	ReasonRebalanceTimeout: "rebalance-timeout", ReasonSyncTimeout: "sync-timeout",
	ReasonRejoined: "rejoined", ReasonSubscription: "subscription", ReasonTopics: "topics",
	ReasonSettings: "settings", ReasonLostAssignment: "lost-assignment",
	ReasonReplaced: "replaced", ReasonAway: "away", ReasonGroupFull: "group-full",
	ReasonWriteFailed: "write-failed", ReasonMigration: "migration",
	ReasonRequested: "requested", ReasonRetention: "retention",
	ReasonTransactionTimeout: "transaction-timeout", ReasonFenced: "fenced",
	ReasonSilent: "silent",
}

func (r Reason) String() string { return reasonNames[r] }

// Subject returns the text form of the fields about a group, a transaction or a topic; it is empty
// for all other events. Names that clients chose are quoted.
func (e *Event) Subject() string {
	var parts []string
	if e.GroupType != 0 {
		parts = append(parts, "group="+strconv.Quote(e.Group), "type="+e.GroupType.String())
	}
	if e.Member != "" {
		parts = append(parts, "member="+strconv.Quote(e.Member))
	}
	if e.TransactionalID != "" {
		parts = append(parts, "transactional-id="+strconv.Quote(e.TransactionalID),
			"producer="+strconv.FormatInt(e.ProducerID, 10))
	}
	if e.Topic != "" {
		parts = append(parts, "topic="+strconv.Quote(e.Topic))
	}
	if e.Reason != 0 {
		parts = append(parts, "reason="+e.Reason.String())
	}
	return strings.Join(parts, " ")
}
