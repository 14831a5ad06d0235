package judge

import "slices"

// Defaults is the one definition of the settings under which P3, P6 and P7 have no limits.
const Defaults = "three or more brokers whose files have only ids, addresses and directories, " +
	"and so three replicas, min.insync.replicas=2 and flush.messages=1, also for the internal " +
	"topics; acks=all and idempotence; the newest feature levels; any number of crashes and " +
	"power losses, and one lost disk at a time"

// DefaultGuarantee says in plain words what the Defaults give.
const DefaultGuarantee = "With them, no acknowledged record or committed offset is lost, and " +
	"P3, P6 and P7 have no limits. However long a replica is " +
	"down, a deleted key stays deleted, a read_committed consumer gets " +
	"no aborted record, and a coordinator returns no outdated offset or assignment."

// Cause is why a waiver can apply.
type Cause string

// The causes. A run with the defaults may use only the last three.
const (
	// Unsafe: the user has left the defaults, or the faults have exceeded the budget.
	Unsafe Cause = "unsafe-setting"
	// KafkaRule: replica.coordination.enable is false, or the run is Unsafe too.
	KafkaRule Cause = "kafka-rule"
	// Requested: the user has deleted the records, or has a policy or a feature that does so.
	Requested Cause = "requested"
	// Delay: a client may have to wait or to retry, and gets no wrong result.
	Delay Cause = "delay"
	// Unnoticed: the waiver only makes up for what a checker cannot know.
	Unnoticed Cause = "unnoticed"
)

// UnsafeWaivers is the name for all waivers that a run with the defaults must not need.
const UnsafeWaivers = "unsafe"

var causes = map[Cause][]Waiver{
	Unsafe: {
		UncleanElection, EligibleDiedAlone, EligibleDied, PowerLost, DisksLost, AcksNone, AcksLeader,
		EpochForgotten, LateRequest, RecordsLost, OffsetsLost, DecisionsLost, TransactionHangs,
		KafkaElection, ReplicaAbsent, LogsDiverged, MetadataForked, LeaderSuperseded,
		RemoteMetadataLost, ProducerExpired, LooseCommits, BackupSourceLost,
	},
	KafkaRule: {
		TombstoneMissed, AbortMarkerCompacted, CoordinatorDeposed, MemberMisled, CoordinatorLoading,
		TransactionCutOff, TransactionCompacted, ProducerUnknown, BatchRepeated, LeaderDeposed,
	},
	// Share groups deliver at least once, and archive a record after its last delivery.
	Requested: {
		Retained, Compacted, TierDisabled, QuorumRecovered, LetterRepeated, FetchUnanswered,
	},
	Delay: {
		FaultActive, FencingExplained, DiskFaulty, FaultLingers, ClusterAltered, TimeoutTight,
		HeavyLoad, TransactionMayHang, StoreUnavailable, UploaderStopped,
	},
	Unnoticed: {
		BatchCompacted, CleaningInterrupted, ControllerDeposed, FileCorrupt, FileDamaged,
		FilesChanging, GroupMigrates, GroupRecreated, JoinUncertain, LatestDeleted, LeaderChanged,
		MetadataChanged, TopicDeleted, VoterDiskLost, WriteInDoubt,
	},
}

var causeOf = func() (all [numWaivers]Cause) {
	for cause, waivers := range causes { // order: each waiver has one cause
		for _, w := range waivers {
			all[w] = cause
		}
	}
	return all
}()

// Cause returns why the waiver can apply.
func (w Waiver) Cause() Cause { return causeOf[w] }

func unsafeWaivers() []Waiver { return slices.Concat(causes[Unsafe], causes[KafkaRule]) }

// Coordinate says that the brokers have replica.coordination.enable. The waivers of Apache Kafka's
// rules then apply only after LeaveSafety.
func (l *Ledger) Coordinate() { l.isCoordinated = true }

// LeaveSafety says that the run has had an unclean election, or has lost committed records.
func (l *Ledger) LeaveSafety() { l.isUnsafe = true }

// IsCoordinated reports whether the brokers have replica.coordination.enable.
func (l *Ledger) IsCoordinated() bool { return l.isCoordinated }

func (l *Ledger) forbids(w Waiver) bool {
	return l.strict[w] || l.isCoordinated && !l.isUnsafe && w.Cause() == KafkaRule
}
