package judge

// The exemptions: waivers with which a checker skips a comparison.
const (
	LeaderSuperseded Waiver = NumExcuses + iota
	ControllerDeposed
	VoterDiskLost
	TopicDeleted
	TierDisabled
	RemoteMetadataLost
	QuorumRecovered
	UploaderStopped
	FilesChanging
	FileCorrupt
	ProducerExpired
	BatchCompacted
	CleaningInterrupted
	AbortMarkerCompacted
	LeaderChanged
	LooseCommits
	BackupSourceLost
	LatestDeleted
	MetadataChanged
	WriteInDoubt
	CoordinatorDeposed
	CoordinatorLoading
	TombstoneMissed
	GroupRecreated
	GroupMigrates
	JoinUncertain
	FetchUnanswered
	FaultActive
	FencingExplained
	DiskFaulty
	FaultLingers
	ClusterAltered
	TimeoutTight
	HeavyLoad
	TransactionMayHang
	StoreUnavailable
	FileDamaged
	numWaivers
)

var exemptions = [numWaivers]WaiverRow{
	LeaderSuperseded: {
		Name: "leader-superseded", Promise: "P3", Checkers: []ID{I1, I5, I6},
		Text: "a replica is in a leader epoch from before an unclean election: its high watermark " +
			"is not compared with the committed log",
		Scope: "that replica, until it learns of the new leader epoch",
	},
	ControllerDeposed: {
		Name: "controller-deposed", Promise: "P1", Checkers: []ID{I6},
		Text: "a controller has a successor and cannot commit: its ISR expansions and " +
			"reassignments are not checked",
		Scope: "the records that this controller still writes",
	},
	VoterDiskLost: {
		Name: "voter-disk-lost", Promise: "P4", Checkers: []ID{I10},
		Text: "a voter's metadata disk was corrupted, replaced or not mounted: its files need not " +
			"have a vote that it has fsynced, or a record that it has appended",
		Scope: "those votes and records, from before the harm ended",
	},
	TopicDeleted: {
		Name: "topic-deleted", Promise: "P13", Checkers: []ID{I4, I5, I7, I8, I13, I14, I39, I40},
		Text:  "a topic was deleted: the logs that are left of it are not checked",
		Scope: "the deleted topic's partitions",
	},
	TierDisabled: {
		Name: "tier-disabled", Promise: "P13", Checkers: []ID{I39, I49},
		Text: "a leader has deleted remote segments because tiering was disabled: a follower may " +
			"still rely on them",
		Scope: "the offsets of those segments",
	},
	RemoteMetadataLost: {
		Name: "remote-metadata-lost", Promise: "P13",
		Checkers: []ID{I39, I40, I41, I43, I49, H3, LV, A13},
		Text: "a partition of __remote_log_metadata has lost records, as its configuration " +
			"allows: the remote segments that it describes need not be readable or deleted",
		Scope: "the partitions that this partition of __remote_log_metadata describes",
	},
	QuorumRecovered: {
		Name: "quorum-recovered", Promise: "P13", Checkers: []ID{I43},
		Text: "a topic from before `lockstepd recover` is absent, or has no tiering settings: " +
			"the recovery may have lost them, so brokers keep its remote segments",
		Scope: "that topic's remote segments whose deletion has not begun",
	},
	UploaderStopped: {
		Name: "uploader-stopped", Promise: "P13", Checkers: []ID{I43},
		Text: "an upload arrived more than two request timeouts after its segment's deletion had " +
			"begun, and the only process that knew of it has ended",
		Scope: "the objects that arrived late",
	},
	FilesChanging: {
		Name: "files-changing", Promise: "P8", Checkers: []ID{I13, I14, I25, H1},
		Text:  "a log was changing its files when the run ended: the final audit skips them",
		Scope: "that log, at that moment",
	},
	FileCorrupt: {
		Name: "file-corrupt", Promise: "P5", Checkers: []ID{I7, I8, I21, I25, I26},
		Text: "a segment of a log that a fault has corrupted fails its checksums or is suspected " +
			"by its broker, or a crash tore a producer snapshot: nothing is rebuilt from that " +
			"file or compared with it, and a copy of truncated records omits a corrupt batch",
		Scope: "that file, and open transactions whose records have all left the log",
	},
	FileDamaged: {
		Name: "file-damaged", Promise: "P8",
		Checkers: []ID{I2, I4, I7, I8, I10, I11, I13, I14, I21, I25, I26, I27, I39},
		Text: "a fault has corrupted a node's file: its own files and caches are not compared " +
			"with its logs, but its responses and the other nodes are",
		Scope: "the file's log, or all logs for another file, until the node has had its time to " +
			"repair them; afterwards only a producer snapshot itself, or the offset and time " +
			"index of an index's segment",
	},
	ProducerExpired: {
		Name: "producer-expired", Promise: "P5", Checkers: []ID{I8, I11, I20, I26, I40, H1},
		Text: "a producer has been silent for producer.id.expiration.ms, or with Kafka's defaults " +
			"its timestamp is that old by the broker's clock: the broker need not know it",
		Scope: "that producer until its next batch, and the order of the batches around that one",
	},
	BatchCompacted: {
		Name: "batch-compacted", Promise: "P3", Checkers: []ID{I8, H1, H3},
		Text: "compaction may have removed the batch that a producer's epoch, an acks=0 write or " +
			"a timestamp lookup would be compared with",
		Scope: "that comparison, in a compacted partition",
	},
	CleaningInterrupted: {
		Name: "cleaning-interrupted", Promise: "P6", Checkers: []ID{I11},
		Text: "a restart may have hidden the first cleaning of a marker: its delete horizon is " +
			"not checked",
		Scope: "the markers that the log had when it was opened",
	},
	AbortMarkerCompacted: {
		Name: "abort-marker-compacted", Promise: "P1", Checkers: []ID{I11, I18},
		Text: "a replica was away until an abort marker had been compacted: it may treat that " +
			"transaction's records as committed",
		Scope: "the records of that transaction",
	},
	LeaderChanged: {
		Name: "leader-changed", Promise: "P3", Checkers: []ID{H3, I35, I42},
		Text: "the leader changed or restarted during a Fetch, ListOffsets or DeleteRecords " +
			"request: the response is not checked",
		Scope: "that one request",
	},
	LooseCommits: {
		Name: "loose-commits", Promise: "P6", Checkers: []ID{ExactlyOnce},
		Text: "a member resumed from an offset that was committed outside of a transaction: it " +
			"may skip or repeat records",
		Scope: "that partition: the input of the transaction with the same offset, and the later " +
			"records that were already copied",
	},
	BackupSourceLost: {
		Name: "backup-source-lost", Promise: "P12", Checkers: []ID{I23},
		Text: "the source of a backup lost records: the restored copy of that partition, or the " +
			"restored transactions, are not compared",
		Scope: "that partition, and the transactions of the producers that lost records",
	},
	LatestDeleted: {
		Name: "latest-deleted", Promise: "P3", Checkers: []ID{H3},
		Text: "DeleteRecords has deleted the latest record of a batch, but not the batch: the " +
			"offset of the latest timestamp is not checked",
		Scope: "that one request",
	},
	MetadataChanged: {
		Name: "metadata-changed", Promise: "P10", Checkers: []ID{I35, I36, I37},
		Text: "a node applied metadata, restarted or had its wall clock set during an admin " +
			"client's request, or OAuth authentication outlasted the allowed clock skew: the " +
			"response may rest on the earlier or the later state, and is compared with neither",
		Scope: "that one request",
	},
	WriteInDoubt: {
		Name: "write-in-doubt", Promise: "P4", Checkers: []ID{I36, I37},
		Text: "an admin client's write took over 500 ms or met two controllers, so it may have " +
			"been handled twice or by a deposed one: its result is not compared. A later write " +
			"may find exactly the ACL, password, config, feature level or used quota that a " +
			"late copy of such a write, or of one without a result, leaves",
		Scope: "that one request, or the one value that a late copy wrote",
	},
	CoordinatorDeposed: {
		Name: "coordinator-deposed", Promise: "P7", Checkers: []ID{I12, I30, I31},
		Text: "a coordinator has a successor and does not know it: its state and responses may be " +
			"out of date",
		Scope: "that coordinator's responses, until it learns of its successor",
	},
	CoordinatorLoading: {
		Name: "coordinator-loading", Promise: "P7", Checkers: []ID{I12, I31},
		Text: "a coordinator that is loading accepts every classic heartbeat, as Kafka's does: " +
			"the success does not show that the member's generation is the current one",
		Scope: "heartbeats that overlap the load of the group's partition",
	},
	TombstoneMissed: {
		Name: "tombstone-missed", Promise: "P3", Checkers: []ID{I11, I12, I28, I29, I30, I31},
		Text: "a tombstone or abort marker was removed before a replica or a loading coordinator " +
			"read it: that group's or transactional id's records need not be consistent",
		Scope: "that key, group or transactional id, until the key's next record; for a key about " +
			"members, that group",
	},
	GroupRecreated: {
		Name: "group-recreated", Promise: "P7", Checkers: []ID{I12},
		Text: "a group was deleted or lost records during a request: the assignment is compared " +
			"with the records, not with other members'",
		Scope: "that one request",
	},
	GroupMigrates: {
		Name: "group-migrates", Promise: "P7", Checkers: []ID{I12},
		Text: "a group has members of both protocols, so an epoch may be used twice: owners are " +
			"compared by time, not by epoch",
		Scope: "assignments in one epoch from before and after a change of protocol",
	},
	JoinUncertain: {
		Name: "join-uncertain", Promise: "P7", Checkers: []ID{I31},
		Text: "the group admin has sent a second join to one of its own groups, or has not " +
			"completed a classic join: the group may have a member that no committed record " +
			"shows, so it may reject a deletion, or end a rebalance and let an offset expire",
		Scope: "that group, until the admin's few steps with it end",
	},
	FetchUnanswered: {
		Name: "fetch-unanswered", Promise: "P9", Checkers: []ID{I18},
		Text: "share fetches got no response, and may have used up a record's deliveries: no " +
			"member need have seen it",
		Scope: "the records that those fetches may have acquired",
	},
	FaultActive: {
		Name: "fault-active", Promise: "P9", Checkers: []ID{LV, A9},
		Text: "a fault affects a producer, its partition or the quorum, or a broker is silent " +
			"while a group's partition cannot commit: the acknowledgement has no deadline, " +
			"and a member may miss its session",
		Scope: "that producer, partition or group, while the fault lasts",
	},
	FencingExplained: {
		Name: "fencing-explained", Promise: "P9", Checkers: []ID{LV},
		Text: "the broker, the controller or the quorum had a fault or a restart, the " +
			"controller is new, or buggify sites delayed heartbeats within a short session: " +
			"the controller may fence the broker",
		Scope: "that fence, up to two session timeouts and 3 s after the cause",
	},
	DiskFaulty: {
		Name: "disk-faulty", Promise: "P9", Checkers: []ID{LV},
		Text: "a node's disk fails or is corrupt, or is full during a shutdown: the node may " +
			"take a log directory offline",
		Scope: "that node, until 3 s after the fault or until it has started again",
	},
	FaultLingers: {
		Name: "fault-lingers", Promise: "P9",
		Checkers: []ID{A1, A2, A3, A4, A5, A6, A7, A8, A9, A10, A12, A13, A16},
		Text: "a node is starting, an operator's procedure or a partial fault is under way, a " +
			"buggify site delays something, or the network still holds up a message after a " +
			"fault: only fencing has a bound. A link's fault pauses nothing until a message " +
			"meets it, only the bounds of that client and its group if it is a client's link, " +
			"and only those that need replication if neither end is the active controller",
		Scope: "while that lasts, and for a message at most until its request times out",
	},
	ClusterAltered: {
		Name: "cluster-altered", Promise: "P9", Checkers: []ID{A8, A9, A10},
		Text: "an operator has changed topics, replicas, configs, features or brokers: " +
			"elections, ISR changes and rebalances need no other cause, and rates are not " +
			"measured",
		Scope: "a heartbeat interval and a few seconds after the change; for rebalances also the " +
			"clients' metadata age",
	},
	TimeoutTight: {
		Name: "timeout-tight", Promise: "P9",
		Checkers: []ID{A1, A2, A3, A4, A5, A6, A7, A8, A9, A10, A12, A13, A15, A16, LV},
		Text: "a session, fetch or election timeout is so short that a healthy node can miss " +
			"it: a fence, ISR change or election counts as a fault, and the bounds start " +
			"again",
		Scope: "that fence, ISR change or election",
	},
	HeavyLoad: {
		Name: "heavy-load", Promise: "P9", Checkers: []ID{A5, A6, A7, A8, A9, A10, A13},
		Text: "a member of an ISR appends records and still falls 250 ms behind: clients have " +
			"no bound, and the ISR may shrink. Or a follower writes one Fetch response for " +
			"250 ms, and fetches nothing meanwhile: that leader may drop it from any ISR",
		Scope: "while the replica is behind; for A8 to A10 until the cluster is calm again; " +
			"during a long write, and at most a second after it",
	},
	TransactionMayHang: {
		Name: "transaction-may-hang", Promise: "P9", Checkers: []ID{A7},
		Text: "a transaction is older than the last election, and the configuration has let " +
			"markers or decisions be lost: its abort has no bound",
		Scope: "that transaction",
	},
	StoreUnavailable: {
		Name: "store-unavailable", Promise: "P9", Checkers: []ID{A3, A13},
		Text: "a broker's object store or __remote_log_metadata fails, or its remote reads use " +
			"up their quota: reads of remote records may wait. They may return " +
			"KAFKA_STORAGE_ERROR after such a failure, after a stall or disk fault of the " +
			"broker, and from a broker that starts, stops or is outside the ISR. An elected " +
			"replica that may lack remote records waits too",
		Scope: "that broker's remote reads, until three store attempts or one quota window after " +
			"the cause",
	},
}
