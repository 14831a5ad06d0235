package checks

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Exemption is a reason for which a checker skips or weakens a comparison: a fault, or a loss that
// the configuration allows. An excuse (sim/check) explains a difference that a checker has found.
// An exemption applies before that, so the run might have passed without it.
type Exemption uint8

// The exemptions, in the order of the table.
const (
	LeaderSuperseded Exemption = iota
	ControllerDeposed
	EligibleCrashed
	VoterDiskLost
	VolumeSwapped
	TopicDeleted
	TierDisabled
	RemoteMetadataLost
	QuorumRecovered

	FilesChanging
	FileCorrupt
	ProducerExpired
	BatchCompacted
	CleaningInterrupted
	AbortMarkerCompacted

	LeaderChanged
	OffsetUnknown
	LateTransaction
	LooseCommits
	BackupSourceLost

	LatestDeleted
	BatchRetried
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
	OtherWrites

	FaultLingers
	ClusterAltered
	BoundsUnknown
	HeavyLoad
	TransactionMayHang
	StoreUnavailable
	MemberSearching

	numExemptions
)

// ExemptionRow describes an exemption.
type ExemptionRow struct {
	Name     string `json:"name"`
	Checkers string `json:"checkers"`
	Text     string `json:"text"` // the condition, and the comparison that is skipped
}

var exemptions = [numExemptions]ExemptionRow{
	LeaderSuperseded: {"leader-superseded", "I1 I5 I6", "a replica is in a leader epoch from " +
		"before an unclean election: its high watermark is not compared with the committed log"},
	ControllerDeposed: {"controller-deposed", "I6", "a controller has a successor and cannot " +
		"commit: its ISR expansions and reassignments are not checked"},
	EligibleCrashed: {"eligible-crashed", "I6", "an eligible leader replica has crashed and not " +
		"registered again: its log need not be complete"},
	VoterDiskLost: {"voter-disk-lost", "I10", "a voter's metadata disk was corrupted, replaced or " +
		"not mounted: a majority of fsynced votes is not required"},
	VolumeSwapped: {"volume-swapped", "I13", "a broker has another node's volume: the clean " +
		"shutdown file there is not checked"},
	TopicDeleted: {"topic-deleted", "I4 I7 I8 I13 I14 I39", "a topic was deleted: the logs " +
		"that are left of it are not checked"},
	TierDisabled: {"tier-disabled", "I39", "a leader has deleted remote segments because tiering " +
		"was disabled: a follower may still rely on them"},
	RemoteMetadataLost: {"remote-metadata-lost", "I14 I39 I40 I41 I43 H3 LV", "a partition of " +
		"__remote_log_metadata has lost records, as its configuration allows: the remote " +
		"segments that it describes need not be readable or deleted"},
	QuorumRecovered: {"quorum-recovered", "I43", "a topic from before `lockstepd recover` is " +
		"absent: the recovery may have lost it, so brokers keep its remote segments"},

	FilesChanging: {"files-changing", "I13 I14 I25 I26 H1", "a log was changing its files when " +
		"the run ended: the final audit skips them"},
	FileCorrupt: {"file-corrupt", "I25 I26", "a segment fails its checksums, or a crash tore a " +
		"producer snapshot: nothing is rebuilt from that file or compared with it"},
	ProducerExpired: {"producer-expired", "I8 I11 I26", "a producer's timestamp is older than " +
		"producer.id.expiration.ms by the broker's clock: the broker need not know the producer"},
	BatchCompacted: {"batch-compacted", "I8 H1 H3", "compaction may have removed the batch that " +
		"a producer's epoch, an acks=0 write or a timestamp lookup would be compared with"},
	CleaningInterrupted: {"cleaning-interrupted", "I11", "a restart may have hidden the first " +
		"cleaning of a marker: its delete horizon is not checked"},
	AbortMarkerCompacted: {"abort-marker-compacted", "I11", "a replica was away until an abort " +
		"marker had been compacted: it may treat that transaction's records as committed"},

	LeaderChanged: {"leader-changed", "H3 I35 I42", "the leader changed or restarted during a " +
		"Fetch, ListOffsets or DeleteRecords request: the response is not checked"},
	OffsetUnknown: {"offset-unknown", "I1", "a record was acknowledged without an offset, and " +
		"retention has run: the final log need not have it"},
	LateTransaction: {"late-transaction", "H2 I23", "with transaction.version 1, a late request " +
		"may have changed a transaction: H2 leaves it out, and I23 compares no transactions"},
	LooseCommits: {"loose-commits", "P6", "a group also commits offsets outside of its " +
		"transactions: its copies are not counted"},
	BackupSourceLost: {"backup-source-lost", "I23", "the source of a backup lost records: the " +
		"restored copy of that partition, or the restored transactions, are not compared"},

	LatestDeleted: {"latest-deleted", "H3", "DeleteRecords has deleted the latest record of a " +
		"batch, but not the batch: the offset of the latest timestamp is not checked"},
	BatchRetried: {"batch-retried", "I34", "an idempotent producer has sent a batch again: the " +
		"timestamp in the response to a possible duplicate is not checked"},
	MetadataChanged: {"metadata-changed", "I35 I36 I37", "a node's metadata or wall clock changed " +
		"during a request: the response is not compared with them"},
	WriteInDoubt: {"write-in-doubt", "I36 I37", "an admin request was slow, failed or met a new " +
		"controller, and may take effect later: that client's writes are no longer checked"},

	CoordinatorDeposed: {"coordinator-deposed", "I12 I30 I31", "a coordinator has a successor " +
		"and does not know it: its state and responses may be out of date"},
	CoordinatorLoading: {"coordinator-loading", "I12", "a coordinator was loading: it accepts " +
		"every classic heartbeat"},
	TombstoneMissed: {"tombstone-missed", "I12 I28 I29 I30 I31", "a tombstone or abort marker " +
		"was removed before a replica or a loading coordinator read it: that group's or " +
		"transactional id's records need not be consistent"},
	GroupRecreated: {"group-recreated", "I12", "a group was deleted or lost records during a " +
		"request: the assignment is compared with the records, not with other members'"},
	GroupMigrates: {"group-migrates", "I12", "a group has members of both protocols, so an epoch " +
		"may be used twice: owners are compared by time, not by epoch"},
	JoinUncertain: {"join-uncertain", "I31", "the group admin has joined a group twice, or has not " +
		"completed its join: the group may have a member that no committed record shows"},
	FetchUnanswered: {"fetch-unanswered", "I18", "share fetches got no response, and may have " +
		"used up a record's deliveries: no member need have seen it"},

	FaultActive: {"fault-active", "LV", "a fault affects a producer, its partition or the " +
		"quorum: there is no deadline for the acknowledgement"},
	FencingExplained: {"fencing-explained", "LV", "a fault affected the broker, the controller or " +
		"the quorum within two sessions: the controller may fence the broker"},
	DiskFaulty: {"disk-faulty", "LV", "a fault has affected a node's disk: the node may take " +
		"a log directory offline"},
	OtherWrites: {"other-writes", "LV", "the brokers wrote other records during the last " +
		"probe of a run: its latency is not checked"},

	FaultLingers: {"fault-lingers", "A2 A3 A4 A5 A6 A7 A8 A9 A10", "a node is starting, a buggify " +
		"site has fired, or a fault is partial or has just ended: no bound runs meanwhile"},
	ClusterAltered: {"cluster-altered", "A2 A3 A4 A5 A6 A7 A8 A9 A10 A11", "an admin client may " +
		"change the cluster, or a disk has lost fsynced data: only fencing has a bound"},
	BoundsUnknown: {"bounds-unknown", "A2 A3 A4 A5 A6 A7 A8 A9 A10", "a schedule sets other broker " +
		"keys, or timeouts that a healthy node can miss: only fencing has a bound"},
	MemberSearching: {"member-searching", "A9", "a group's partition cannot commit and a broker is " +
		"silent: a member may wait there for FindCoordinator, and miss its session"},
	HeavyLoad: {"heavy-load", "A5 A6 A7 A8 A9 A10", "the clients may write more than the disks can " +
		"fsync: replication has no bound"},
	TransactionMayHang: {"transaction-may-hang", "A7", "a wall clock was wrong, or the " +
		"configuration has let a transaction's records be lost: its abort has no bound"},
	StoreUnavailable: {"store-unavailable", "A13", "the object store, __remote_log_metadata or a " +
		"disk has a fault, or remote reads have a quota: reads of old records may wait or fail"},
}

func (x Exemption) String() string { return exemptions[x].Name }

// ExemptionRows returns the table of exemptions.
func ExemptionRows() []ExemptionRow { return exemptions[:] }

// Exemptions records which exemptions one run has used.
type Exemptions [numExemptions]bool

// If records an exemption if it applies, and returns applies. A nil receiver records nothing.
func (e *Exemptions) If(x Exemption, applies bool) bool {
	if applies && e != nil {
		e[x] = true
	}
	return applies
}

// Runs returns the count 1 for each exemption that the run has used, by name.
func (e *Exemptions) Runs() map[string]int64 {
	runs := map[string]int64{}
	for x, used := range e {
		if used {
			runs[Exemption(x).String()] = 1
		}
	}
	return runs
}

// FormatExemptions lists exemptions with their numbers of runs, the most frequent first.
func FormatExemptions(runs map[string]int64) string {
	names := slices.SortedFunc(maps.Keys(runs), func(a, b string) int {
		return cmp.Or(cmp.Compare(runs[b], runs[a]), strings.Compare(a, b))
	})
	for i, name := range names {
		names[i] = fmt.Sprintf("%s %d", name, runs[name])
	}
	return strings.Join(names, ", ")
}
