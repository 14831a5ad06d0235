package judge

// The excuses: waivers of a difference that a checker has found. Their numbers are those of
// check.Excuse, so a new one goes to the end.
const (
	NoWaiver Waiver = iota
	UncleanElection
	EligibleDiedAlone
	EligibleDied
	PowerLost
	DisksLost
	Retained
	Compacted
	AcksNone
	AcksLeader
	EpochForgotten
	LateRequest
	RecordsLost
	OffsetsLost
	DecisionsLost
	TransactionHangs
	MemberMisled
	ProducerUnknown
	BatchRepeated
	ProducerCompacted
	TransactionCutOff
	TransactionCompacted
	LetterRepeated
	LettersLost
	LeaderDeposed
	KafkaElection
	ReplicaAbsent
	LogsDiverged
	MetadataForked
	NumExcuses
)

var excuses = [NumExcuses]WaiverRow{
	UncleanElection: {
		Name: "unclean-election", Promise: "P1", Checkers: []ID{I1, H1},
		Text:  "unclean leader election",
		Scope: "the offsets of the lost records",
	},
	EligibleDiedAlone: {
		Name: "eligible-died-alone", Promise: "P1", Checkers: []ID{I1, H1},
		Text: "power loss, and every eligible replica shut down uncleanly (KIP-966), " +
			"min.insync.replicas=1",
		Scope: "the offsets of the lost records",
	},
	EligibleDied: {
		Name: "eligible-died", Promise: "P1", Checkers: []ID{I1, H1},
		Text: "power loss, and every eligible replica shut down uncleanly (KIP-966), " +
			"min.insync.replicas of 2 or more",
		Scope: "the offsets of the lost records",
	},
	PowerLost: {
		Name: "power-lost", Promise: "P1", Checkers: []ID{I1, H1},
		Text: "power loss of as many replicas as min.insync.replicas, without fsync and without " +
			"eligible leader replicas",
		Scope: "the offsets of the lost records",
	},
	DisksLost: {
		Name: "disks-lost", Promise: "P1", Checkers: []ID{I1, I22, H1},
		Text: "disks lost on as many replicas as min.insync.replicas, or on a majority of " +
			"the voters",
		Scope: "the offsets of the lost records",
	},
	Retained: {
		Name: "retention", Promise: "P1", Checkers: []ID{I1, I18, I20, H1},
		Text:  "retention, before the rest of the log was lost",
		Scope: "the offsets below the log start offset",
	},
	Compacted: {
		Name: "compaction", Promise: "P3", Checkers: []ID{I18, I20, H1, ExactlyOnce},
		Text:  "compaction",
		Scope: "the offsets that a cleaner has removed",
	},
	AcksNone: {
		Name: "acks-0", Promise: "P1", Checkers: []ID{I1},
		Text:  "acks=0",
		Scope: "the offsets of the lost records",
	},
	AcksLeader: {
		Name: "acks-1", Promise: "P1", Checkers: []ID{I1},
		Text:  "acks=1",
		Scope: "the offsets of the lost records",
	},
	EpochForgotten: {
		Name: "epoch-forgotten", Promise: "P1", Checkers: []ID{H1},
		Text: "the transaction coordinator lost records: a producer epoch was issued twice, and a " +
			"batch was mistaken for a duplicate",
		Scope: "the lost batches of that transactional id",
	},
	// A request without a response may arrive after its retry, and be taken for one of the
	// producer's next transaction, which has the same epoch (KAFKA-17754). So a late EndTxn commits
	// or aborts half of that, and a late TxnOffsetCommit takes its offsets back. Version 2 bumps
	// the epoch at each end.
	LateRequest: {
		Name: "late-request", Promise: "P6", Checkers: []ID{I9, I23, H1, ExactlyOnce},
		Text: "transaction.version 1: a delayed request became part of the producer's next " +
			"transaction (KIP-890)",
		Scope: "that transaction, the records that its group had consumed by its end, and that " +
			"producer's transactions in a backup",
	},
	RecordsLost: {
		Name: "records-lost", Promise: "P2", Checkers: []ID{I1, I9, I11, I18, I20, I29, I30, I31, H1, ExactlyOnce},
		Text: "the partition has lost the records at that offset, or records of that transaction, " +
			"as its configuration allows",
		Scope: "the lost offsets, and the transactions that had records there",
	},
	OffsetsLost: {
		Name: "offsets-lost", Promise: "P7", Checkers: []ID{I12, I28, I29, I30, I31, ExactlyOnce},
		Text: "__consumer_offsets has lost that commit, or records of that group's members, as " +
			"its configuration allows",
		Scope: "the commits, assignments and consumed records from before the loss, and the " +
			"responses of a deposed coordinator; the deletions of a group that existed then",
	},
	DecisionsLost: {
		Name: "decisions-lost", Promise: "P6", Checkers: []ID{I9, I12, I30, H1, ExactlyOnce},
		Text: "__transaction_state has lost records of that transactional id, as its " +
			"configuration allows",
		Scope: "the producer epochs that existed at the loss or that two producers share: their " +
			"transactions and offsets, and the records that their group had consumed",
	},
	TransactionHangs: {
		Name: "transaction-hangs", Promise: "P9", Checkers: []ID{H1, ExactlyOnce, LV},
		Text: "a transaction hangs, because its records or its coordinator's decision were lost, " +
			"as the configuration allows",
		Scope: "the records after the open transaction, and their copies",
	},
	MemberMisled: {
		Name: "member-misled", Promise: "P6", Checkers: []ID{ExactlyOnce},
		Text:  "a deposed group coordinator returned a stale committed offset to a member",
		Scope: "the records of that partition from the stale offset on that were already copied",
	},
	ProducerUnknown: {
		Name: "producer-unknown", Promise: "P5", Checkers: []ID{I8},
		Text:  "the leader's log lacked the producer's last batch, which was deleted or compacted",
		Scope: "that producer's next batch",
	},
	BatchRepeated: {
		Name: "batch-repeated", Promise: "P5", Checkers: []ID{I8, H1},
		Text:  "a leader that had lost the producer's state appended a batch twice",
		Scope: "the offsets of that batch",
	},
	ProducerCompacted: {
		Name: "producer-compacted", Promise: "P5", Checkers: []ID{I8},
		Text:  "compaction removed a batch of the producer between two of its other batches",
		Scope: "that producer's next batch",
	},
	TransactionCutOff: {
		Name: "transaction-cut-off", Promise: "P6", Checkers: []ID{I7},
		Text:  "a transaction began below the log start offset",
		Scope: "that partition, until the transaction ends",
	},
	TransactionCompacted: {
		Name: "transaction-compacted", Promise: "P6", Checkers: []ID{I7},
		Text:  "compaction removed the first batch of a transaction",
		Scope: "that partition, until the transaction ends",
	},
	LetterRepeated: {
		Name: "letter-repeated", Promise: "P11", Checkers: []ID{I20},
		Text: "a leader wrote a dead letter, and lost its leadership before the share state " +
			"recorded that (KIP-1191)",
		Scope: "that record, once for each new leader",
	},
	LettersLost: {
		Name: "letters-lost", Promise: "P9", Checkers: []ID{I20},
		Text:  "a dead letter could not be written for half a minute (KIP-1191)",
		Scope: "the offsets that the leader reported",
	},
	LeaderDeposed: {
		Name: "leader-deposed", Promise: "P11", Checkers: []ID{I18},
		Text:  "a deposed leader delivered a record to a member of a share group",
		Scope: "that delivery",
	},
	KafkaElection: {
		Name: "kafka-election", Promise: "P12", Checkers: []ID{I1, H1},
		Text: "Apache Kafka's election rule (unclean.recovery.rule=kafka) chose a leader without " +
			"records that another disk held",
		Scope: "the offsets of the lost records",
	},
	ReplicaAbsent: {
		Name: "replica-absent", Promise: "P12", Checkers: []ID{I1, H1},
		Text: "the replicas that held the records were absent for longer than " +
			"unclean.recovery.timeout.ms",
		Scope: "the offsets of the lost records",
	},
	LogsDiverged: {
		Name: "logs-diverged", Promise: "P12", Checkers: []ID{I1, H1},
		Text: "two logs diverged, and no surviving disk showed which one was committed; the other " +
			"one is set aside",
		Scope: "the offsets of the lost records",
	},
	MetadataForked: {
		Name: "metadata-forked", Promise: "P4", Checkers: []ID{I22},
		Text: "a majority of the voters lost their disks and continued without committed " +
			"metadata; the run is cut short, and only I22, I25, I26, I27 and the cluster's health " +
			"are checked",
		Scope: "no verdict: the run is inconclusive",
	},
}
