// Package event is what happened inside a broker, as typed values with one stable text form. The
// simulator's digest, traces and checkers are built on it; the daemon logs some of it.
//
// A value that a checker needs belongs in a typed field, not in Note. A coordinator emits an event
// after it has appended the change, never in Replay; see core/txn/events.go.
package event

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Partition names a topic's partition. The metadata log is MetadataPartition.
type Partition struct {
	Topic string
	Index int32
}

// MetadataPartition is the KRaft log.
var MetadataPartition = Partition{"__cluster_metadata", 0}

func (p Partition) String() string {
	if p.Topic == "" {
		return ""
	}
	return p.Topic + "-" + strconv.Itoa(int(p.Index))
}

// Compare orders partitions by topic, then index.
func (p Partition) Compare(q Partition) int {
	if c := strings.Compare(p.Topic, q.Topic); c != 0 {
		return c
	}
	return int(p.Index) - int(q.Index)
}

// Kind is the kind of an event.
type Kind uint8

// The kinds. The comment says which fields carry what; Partition, Epoch (a leader epoch) and Offset
// (a record offset) have their plain meaning unless said otherwise.
const (
	_ Kind = iota

	NodeStarting   // the core was created
	NodeReady      // all listeners serve
	NodeStopping   // a controlled shutdown began
	NodeStopped    // and ended
	LogDirFailed   // Note: what failed; the broker's disk is offline from here
	BadRequest     // Note: why; Peer is unknown
	ConnectionLost // to another node, or its controller refused what it was sent. Note: to whom and why

	Appended      // a batch was accepted into the log (perhaps not yet written). Offset: base, Len: offsets it spans, Epoch: of the batch, Batch: its bytes
	Written       // the log end offset moved. Offset: new log end offset
	Truncated     // Offset: new log end offset
	Recovered     // a log was opened. Offset: log end offset, Len: bytes cut from its tail, Epoch: latest
	LogStartMoved // Offset: new log start offset. Note: "emptied" if the log was truncated whole, to go on there
	SegmentRolled // Offset: base of the new segment
	CleaningBegan // the cleaner takes the log. Offset, Len: the part of it that was not compacted before
	BatchRetained // the cleaner wrote what is left of a batch, for the next SegmentsReplaced that covers it. Offset, Len, Epoch and Batch as Appended
	// SegmentsReplaced: what the cleaner wrote took the place of what the log had. Offset: from where on, Len: how many offsets
	SegmentsReplaced

	HighWatermark  // Offset: new high watermark, Epoch: leader epoch under which it was set
	BecameLeader   // Offset: start of the epoch
	BecameFollower // Peer: the leader, or -1. Note: "resuming" if this replica is elected
	Diverged       // a follower was told to truncate. Peer: leader, Offset: end offset of Epoch at the leader
	IsrProposed    // the leader asked for an ISR. Note: "1,2,3"
	IsrCommitted   // the leader learned of a committed ISR. Note: "1,2,3", Offset: partition epoch
	IsrRejected    // Note: error name
	ReplicaRemoved // this broker no longer hosts the partition

	RaftBecame        // Note: unattached, prospective, candidate, leader, follower, resigned, observer. Epoch: quorum epoch. Peer: leader or -1
	RaftVoted         // a vote was made durable. Peer: for whom, Epoch
	RaftHighWatermark // Offset, Epoch
	RaftTruncated     // Offset
	SnapshotWritten   // Offset, Epoch: the snapshot's id
	SnapshotLoaded    // Offset, Epoch

	MetadataApplied    // the node's image moved. Offset: highest record applied + 1, Len: hash of the image
	ControllerActive   // this node's controller became active in Epoch
	ControllerResigned // Epoch
	BrokerRegistered   // Peer: broker, Offset: broker epoch (emitted by the active controller when appended)
	BrokerFenced       // Peer: broker
	BrokerUnfenced     // Peer: broker
	PartitionChanged   // controller wrote a partition. Peer: leader or -1, Epoch: leader epoch, Offset: partition epoch, Note: "isr=1,2 elr= recovering"
	UncleanElection    // Peer: the new leader, Epoch

	CoordinatorLoaded   // a coordinator's partition was loaded. Offset: up to where, Epoch: leader epoch
	CoordinatorUnloaded // its leader epoch ended

	DiskFull    // something found no space, and waits for it. Note: what
	DiskHasRoom // nothing waits for space any more

	RaftVoters // the voters are those of the log's end now. Note: "1,2,3", Offset: of their record, -1 if they are not in the log

	LogDirOffline // a log directory failed, and the broker goes on with the others. Note: which, and why

	RaftProbation    // a controller may have forgotten what it promised, and does not vote; or it may vote again. Note: "began", "behind", "copied" or "ended"
	FeaturesUnserved // the cluster runs features that this broker does without. Note: which, with their levels

	LogSetAside  // the metadata does not know a log's partition: its directory has another name. Offset: log end offset, Len: bytes, Note: the new path
	LogTakenBack // the metadata knows it again. Note: the path that it had
	LogAdopted   // a log that did not say of which topic it is was taken for that of its name. Offset: log end offset
	LogsOpening  // the start takes a while. Offset: logs that are open, Len: of how many, Note: the directory, and how the last shutdown was
	StraysFound  // a log directory has logs that were set aside before the start. Len: how many, Note: the directory

	ConnectionsLimited // clients' connections wait or are refused. Note: why
	RecordsSetAside    // recovery cut a log where it was damaged, and kept a copy. Offset: where, Len: records in the copy, Note: why, and where the copy is
	Uncleanable        // the cleaner cannot read a log, and leaves it as it is until the next start. Offset: from where on it is not compacted, Note: why
	Certificate        // one ends soon, or was read again. Note: which, and what to do
	RequestAnswered    // only while the request logger is at DEBUG. Note: which API, whose request, and how long it took
	ReplicaThrottled   // a follower that is not in sync gets no records for a while, to keep a rate. Peer: the follower, Offset: where it is, Note: who holds it back, "leader" or "follower"
	AccessDenied       // a client asked for what it may not do. Note: who, for what, and which ACL is missing
	DeadLettersLost    // a share group gave up records, and they have no dead letter. Offset: the first, Len: how many offsets, Note: which group, and why

	// RecoveryWaiting: a partition has no leader, and the controller waits for replicas before it
	// compares their logs. Note: for which brokers, and what ends the wait
	RecoveryWaiting
	// LogsCompared: the controller elected a leader by the replicas' logs. Peer: the new leader,
	// Note: what each replica reported
	LogsCompared
	// CommittedSetAside: a follower truncates records that may be committed. Offset: where, Peer: the
	// leader, Len: records below the high watermark, Note: where the copy is, or why there is none
	CommittedSetAside
	// MetadataSetAside: a node has copied its metadata log before it follows a recovered quorum.
	// Offset: up to where the leader has the same records, Len: how many more the copy has, Note:
	// where the copy is. Peer is -1 at an ordinary truncation, whose copy has only those records.
	// Note is empty if that copy had no room
	MetadataSetAside

	// Events of groups have Group and GroupType. Like those of transactions and topics they name no
	// Partition, and come from the coordinator or active controller that makes the change, when it
	// appends the records: a failover can still undo the change.

	MemberJoined  // Member. Reason: ReasonReplaced if a static member is back, else none
	MemberLeft    // Member, Reason
	MemberExpired // the coordinator removed Member. Reason: which timeout
	// RebalanceBegan: Reason, and Member if one caused it. Epoch: the new group epoch; of a classic
	// group the generation that ends, and there is no second event while members rejoin
	RebalanceBegan
	GroupAssigned // the group has a new target assignment. Epoch: group epoch or generation, Len: members
	GroupStable   // all members have their target assignment; a coordinator emits it once in an Epoch. Len: members
	GroupEmpty    // a rebalance ended without members. Epoch
	GroupDeleted  // Reason

	// Events of transactions have TransactionalID, ProducerID, the producer's Epoch before the
	// change, and in Len the number of partitions.

	TransactionBegan
	TransactionCommitted // the commit is decided; the markers follow
	TransactionAborted   // the abort is decided. Reason
	TransactionCompleted // each partition has its marker

	TopicCreated    // Topic, TopicID, Len: partitions
	TopicDeleted    // Topic, TopicID, Len: partitions
	PartitionsAdded // Topic, TopicID, Len: how many were added
	// InternalTopicFailed: the controller rejected this broker's request to create an internal
	// topic, or a client's topic for lack of brokers. Topic, Len: the replication factor, or -1 for
	// a client's topic, Note: the error, and the key to set
	InternalTopicFailed

	// Events of fast fail-over come from the active controller. Peer: the broker,
	// Offset: the ms that are left of its session, Reason: ReasonSilent if that is the evidence.

	// BrokerFencedEarly comes before the records. Note: the evidence, Len: partitions of which the
	// broker is the last in-sync replica; if there are any, it stays unfenced and keeps only those
	BrokerFencedEarly
	EarlyFenceWithheld   // the controller waits. Note: why; Len: ms of silence that end it, or 0
	BrokerProvedAlive    // after BrokerFencedEarly. Len: seconds without early fences
	BrokerRestartedEarly // a new process registers before the old session expired. Note: the evidence

	// Events of tiered storage. Those of a remote segment have its first offset in Offset, the
	// number of its offsets in Len, and begin their Note with its id.

	LocalStartMoved      // a tiered log deleted local segments. Offset: new local start offset
	RemoteCopyFinished   // the leader has read its COPY_SEGMENT_FINISHED record back. Epoch
	RemoteSegmentDeleted // the broker has deleted the segment's objects. Note: also why
	RemoteSegmentCorrupt // an object is corrupt, missing or in an unsupported form. Note: also how
	// RemoteStateRestored: a replica has emptied its log and continues after a remote segment. It
	// follows Truncated and LogStartMoved. Offset: where it continues, Epoch: of the record before,
	// Peer: its leader, or -1 if it is about to lead
	RemoteStateRestored
	// RemoteRecordsMissing: no remote segment has offsets between the log start and the local
	// start. Offset, Len, Note: what the leader does about it
	RemoteRecordsMissing
	RemoteStoreFailing      // a request failed, and the one before did not. Note: which, and why
	RemoteStoreRecovered    // a request succeeded after RemoteStoreFailing
	RemoteMetadataFailing   // the broker cannot use __remote_log_metadata. Note: why
	RemoteMetadataRecovered // it can again
	// LocalSegmentCorrupt: a leader does not copy a segment, and none after it. Offset: its base,
	// Note: the file and the position
	LocalSegmentCorrupt
	// RemoteStoreMismatch: a leader copies nothing, because its store lacks the partition's earlier
	// segments. Offset: the local start, Note: a missing key
	RemoteStoreMismatch

	HandOverRequested // a leader resigns. Offset: partition epoch, Note: the reason
	// LeaderHandedOver: the controller accepts that, or replaces a leader that is cut off, and the
	// record follows. Peer: the old leader, Len: the new one, Note: the reason
	LeaderHandedOver
	// RecordsCorrupt: a log cannot read Len offsets from Offset on. Note: the file, and why
	RecordsCorrupt
	// RecordsRepaired: another replica's copy has replaced them. Len is 0 if they were deleted, and
	// needed no copy. Note: where the corrupt file is kept
	RecordsRepaired
	RepairFailed // no other replica has a valid copy of corrupt records. Note: which
	// FetchRejected: a follower has received invalid batches. Peer: the leader, Offset: the
	// follower's log end, Note: why
	FetchRejected
	SendFailed // a connection could not read from the segment at Offset. Note: the file, and why
	// HandOverWithheld: a broker that is cut off, or whose disk hangs, keeps its partitions. Peer:
	// the broker, Note: its trouble, and why
	HandOverWithheld
	DiskHanging    // an operation holds up a log. Note: which operation, Len: its age in ms
	DiskResponding // it has ended. Note and Len likewise
	// BrokerDemoted: a broker leaves its ISRs because its disk hangs, and the records follow. Peer:
	// the broker, Note: the operation, Len: partitions that need it; if any, it stays unfenced
	BrokerDemoted
	DemotionEnded // the disk is back. Peer: the broker, Len: seconds without demotions

	// ProducerDisconnected: a coordinator has closed the connection of a stalled transaction.
	// TransactionalID, ProducerID, Epoch: the producer's, Len: ms since AddOffsetsToTxn, Note: its host
	ProducerDisconnected
	// RemoteStoreUnmarked: the broker's store is not the cluster's. Note: the objects that it lacks
	RemoteStoreUnmarked

	// RemoteResumeWaiting: an elected replica cannot compare its log with the store. Note: why
	RemoteResumeWaiting
	// RemoteLogResumed: it has moved its log after the remote segments, or has stopped waiting, and
	// BecameLeader follows. Offset: its log end, Note: which of these
	RemoteLogResumed

	ReplicaOffline // a replica's log directory has failed, or may be one that has
	// BrokerImpaired: a broker has learned of an impairment of all its replicas. Note: "cut-off",
	// "misses-moves", or "demoted" or "stale-metadata", which DiskResponding ends
	BrokerImpaired
	// FileCorrupt: a file of a log or of a log directory is corrupt, unreadable or missing, and the
	// broker makes it again. Note: the file, and why
	FileCorrupt

	// ClockWrong: the node uses the majority's time. Len: by how many ms its wall clock is ahead
	ClockWrong
	ClockDisputed // a starting node waits, because no clock has a majority. Len likewise
	ClockRight    // the node uses its own clock again

	// JournalReplayed: a start has written a journal's entries to their segments. Len: entries,
	// Offset: segments, Note: the log directory
	JournalReplayed

	ClientThrottled // a client has exceeded a quota. Note: the client and its request

	LinkStalled   // a broker's requests to node Peer make no progress. Note: the symptom
	LinkRecovered // they do again. Peer likewise, Note: the address
	// NodeCutOff: the controller takes node Peer for the cause of the stalled links. Note: those
	// links, and what follows. Len: 1 if that node is the controller itself, which resigns
	NodeCutOff

	// StateGrown: the clients' state has filled another eighth of its limit, from the half on.
	// Offset: its bytes, Len: its limit, Note: a sentence
	StateGrown
	StateRejected // a request got no room; once a minute for each kind. The fields likewise

	// BatchOversized: a stored batch needs more memory to decompress than the node allows its
	// producers. Offset: its first, Note: the sizes, and what the node does
	BatchOversized
	MemoryShort // the budget is too small for the segments or a leader's batch. Note: a sentence

	// RemoteStoreShared: a copy of the cluster uses the object store, so the broker deletes nothing
	// there. Note: the key of the copy's claim
	RemoteStoreShared

	DeadLettersWaiting // a dead letter cannot be written yet. Fields as for DeadLettersLost

	// RemoteMarkerLost: a resumed leader could not end a transaction. Note: its offset, and a remedy
	RemoteMarkerLost

	// ReplicationRaised: the controller has raised min.insync.replicas, or adds replicas to an
	// internal topic. Note: a sentence
	ReplicationRaised
	// CopyExpired: retention is about to delete records that a log has set aside. Note: the file,
	// relative to the log's directory
	CopyExpired
	// OffsetsExpired: a coordinator that is short of memory has deleted old offsets. Group,
	// GroupType, Len: how many
	OffsetsExpired

	numKinds
)

var kindNames = [numKinds]string{
	NodeStarting: "node-starting", NodeReady: "node-ready", NodeStopping: "node-stopping", NodeStopped: "node-stopped",
	LogDirFailed: "log-dir-failed", BadRequest: "bad-request", ConnectionLost: "connection-lost",
	Appended: "appended", Written: "written", Truncated: "truncated", Recovered: "recovered",
	LogStartMoved: "log-start-moved", SegmentRolled: "segment-rolled",
	CleaningBegan: "cleaning-began", BatchRetained: "batch-retained", SegmentsReplaced: "segments-replaced",
	HighWatermark: "high-watermark", BecameLeader: "became-leader", BecameFollower: "became-follower", Diverged: "diverged",
	IsrProposed: "isr-proposed", IsrCommitted: "isr-committed", IsrRejected: "isr-rejected", ReplicaRemoved: "replica-removed",
	RaftBecame: "raft-became", RaftVoted: "raft-voted", RaftHighWatermark: "raft-high-watermark", RaftTruncated: "raft-truncated",
	SnapshotWritten: "snapshot-written", SnapshotLoaded: "snapshot-loaded",
	MetadataApplied: "metadata-applied", ControllerActive: "controller-active", ControllerResigned: "controller-resigned",
	BrokerRegistered: "broker-registered", BrokerFenced: "broker-fenced", BrokerUnfenced: "broker-unfenced",
	PartitionChanged: "partition-changed", UncleanElection: "unclean-election",
	CoordinatorLoaded: "coordinator-loaded", CoordinatorUnloaded: "coordinator-unloaded",
	DiskFull: "disk-full", DiskHasRoom: "disk-has-room",
	RaftVoters: "raft-voters", LogDirOffline: "log-dir-offline", RaftProbation: "raft-probation",
	LogSetAside: "log-set-aside", LogTakenBack: "log-taken-back", LogAdopted: "log-adopted", LogsOpening: "logs-opening", StraysFound: "strays-found",
	FeaturesUnserved:   "features-unserved",
	ConnectionsLimited: "connections-limited",
	RecordsSetAside:    "records-set-aside",
	Uncleanable:        "uncleanable",
	Certificate:        "certificate",
	RequestAnswered:    "request-answered",
	ReplicaThrottled:   "replica-throttled",
	AccessDenied:       "access-denied",
	DeadLettersLost:    "dead-letters-lost",
	DeadLettersWaiting: "dead-letters-waiting",
	RecoveryWaiting:    "recovery-waiting",
	LogsCompared:       "logs-compared",
	CommittedSetAside:  "committed-set-aside",
	MetadataSetAside:   "metadata-set-aside",

	MemberJoined: "member-joined", MemberLeft: "member-left", MemberExpired: "member-expired",
	RebalanceBegan: "rebalance-began", GroupAssigned: "group-assigned", GroupStable: "group-stable",
	GroupEmpty: "group-empty", GroupDeleted: "group-deleted", OffsetsExpired: "offsets-expired",
	TransactionBegan: "transaction-began", TransactionCommitted: "transaction-committed",
	TransactionAborted: "transaction-aborted", TransactionCompleted: "transaction-completed",
	TopicCreated: "topic-created", TopicDeleted: "topic-deleted", PartitionsAdded: "partitions-added",
	InternalTopicFailed: "internal-topic-failed",

	BrokerFencedEarly: "broker-fenced-early", EarlyFenceWithheld: "early-fence-withheld",
	BrokerProvedAlive: "broker-proved-alive", BrokerRestartedEarly: "broker-restarted-early",

	LocalStartMoved: "local-start-moved", RemoteCopyFinished: "remote-copy-finished",
	RemoteSegmentDeleted: "remote-segment-deleted", RemoteSegmentCorrupt: "remote-segment-corrupt",
	RemoteStateRestored: "remote-state-restored", RemoteRecordsMissing: "remote-records-missing",
	RemoteStoreFailing: "remote-store-failing", RemoteStoreRecovered: "remote-store-recovered",
	RemoteMetadataFailing:   "remote-metadata-failing",
	RemoteMetadataRecovered: "remote-metadata-recovered",
	LocalSegmentCorrupt:     "local-segment-corrupt",
	RemoteStoreUnmarked:     "remote-store-unmarked",
	RemoteStoreShared:       "remote-store-shared",
	RemoteStoreMismatch:     "remote-store-mismatch",

	HandOverRequested: "hand-over-requested", LeaderHandedOver: "leader-handed-over",
	RecordsCorrupt: "records-corrupt", RecordsRepaired: "records-repaired",
	RepairFailed: "repair-failed", FetchRejected: "fetch-rejected",
	SendFailed:       "send-failed",
	HandOverWithheld: "hand-over-withheld", DiskHanging: "disk-hanging", DiskResponding: "disk-responding",
	BrokerDemoted: "broker-demoted", DemotionEnded: "demotion-ended",
	ProducerDisconnected: "producer-disconnected",

	RemoteResumeWaiting: "remote-resume-waiting", RemoteLogResumed: "remote-log-resumed",
	RemoteMarkerLost: "remote-marker-lost",

	ReplicaOffline: "replica-offline", BrokerImpaired: "broker-impaired",

	ClockWrong: "clock-wrong", ClockDisputed: "clock-disputed", ClockRight: "clock-right",
	FileCorrupt: "file-corrupt", JournalReplayed: "journal-replayed",
	ClientThrottled: "client-throttled",

	LinkStalled: "link-stalled", LinkRecovered: "link-recovered", NodeCutOff: "node-cut-off",

	StateGrown: "state-grown", StateRejected: "state-rejected",

	BatchOversized: "batch-oversized", MemoryShort: "memory-short",

	ReplicationRaised: "replication-raised",
	CopyExpired:       "copy-expired",
}

func (k Kind) String() string { return kindNames[k] }

// NumKinds is one more than the highest kind.
const NumKinds = int(numKinds)

// ParseKind finds a kind by its name.
func ParseKind(name string) (Kind, bool) {
	i := slices.Index(kindNames[1:], name)
	return Kind(i + 1), i >= 0
}

// Event is one thing that happened on one node. The world that receives it adds when, where and why.
type Event struct {
	Kind      Kind
	Partition Partition // zero if none
	TopicID   [16]byte  // of Partition or Topic, if it is known: a topic may be deleted and created again. Not in the text form
	Peer      int32     // a node id; -1 if none (0 is a valid node id)
	Epoch     int32     // -1 if none
	Offset    int64     // -1 if none
	Len       int64
	Note      string // Build it without cost on hot paths: a constant, or empty
	// Batch is the bytes of an appended batch, for checkers. Valid during Emit only; not in the text form.
	Batch []byte
	// Cases names what a Recovered log was like, such as "crash, torn-write". Not in the text form.
	Cases string

	// The fields below are zero except in events of groups, transactions and topics.
	Group           string
	Member          string // member id
	TransactionalID string
	ProducerID      int64
	Topic           string
	GroupType       GroupType
	Reason          Reason

	// IsSetAside: FileCorrupt is about a whole log, which is now a stray. Not in the text form.
	IsSetAside bool
}

// String is the event's one stable text form: golden traces and digests depend on it.
func (e Event) String() string {
	var b strings.Builder
	b.WriteString(e.Kind.String())
	if e.Partition.Topic != "" {
		b.WriteString(" " + e.Partition.String())
	}
	if subject := e.Subject(); subject != "" {
		b.WriteString(" " + subject)
	}
	if e.Peer >= 0 {
		fmt.Fprintf(&b, " peer=%d", e.Peer)
	}
	if e.Epoch >= 0 {
		fmt.Fprintf(&b, " epoch=%d", e.Epoch)
	}
	if e.Offset >= 0 {
		fmt.Fprintf(&b, " offset=%d", e.Offset)
	}
	if e.Len != 0 {
		fmt.Fprintf(&b, " len=%d", e.Len)
	}
	if e.Note != "" {
		fmt.Fprintf(&b, " %q", e.Note)
	}
	return b.String()
}

// Forgotten ends the Note of a partition whose eligible leaders are forgotten because an operator has
// changed how many must be in sync (KIP-966).
const Forgotten = " forgotten"

// IDs is how a Note lists nodes: "1,2,3".
func IDs(ids []int32) string {
	var b []byte
	for i, id := range ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(id), 10)
	}
	return string(b)
}

// Sink receives events, on the loop, in the order they happen. It must not call back into the core. The event is the caller's: it
// is used again for the next one.
type Sink interface {
	Emit(e *Event)
}

// Discard is a Sink that ignores everything.
var Discard Sink = discard{}

type discard struct{}

func (discard) Emit(*Event) {}
