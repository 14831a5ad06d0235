package check

import (
	"fmt"
	"strings"
)

// Excuse is why something that looks like a broken promise is none. A checker first finds what is wrong,
// and then asks whether there is an excuse. Each that is taken is counted: one that is never taken can go,
// and one that is taken often may hide a bug.
type Excuse uint8

// The excuses. Up to LateRequest they are about records that are gone, and counted by record as well.
const (
	NoExcuse Excuse = iota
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

	// These three excuse a lost record that another disk still held. They are counted by record.
	KafkaElection
	ReplicaAbsent
	LogsDiverged

	MetadataForked
	NumExcuses
)

// ExcuseRow is what is known of an excuse. sim/testdata/excuses has a schedule that needs it, which a test plays
// with and without.
type ExcuseRow struct {
	Name    string `json:"name"`
	Promise string `json:"promise"` // that would be broken without it
	Text    string `json:"text"`
}

var excuseRows = [NumExcuses]ExcuseRow{
	UncleanElection:   {"unclean-election", "P1", "unclean leader election"},
	EligibleDiedAlone: {"eligible-died-alone", "P1", "power loss, and every eligible replica shut down uncleanly (KIP-966), min.insync.replicas=1"},
	EligibleDied:      {"eligible-died", "P1", "power loss, and every eligible replica shut down uncleanly (KIP-966), min.insync.replicas of 2 or more"},
	PowerLost:         {"power-lost", "P1", "power loss of as many replicas as min.insync.replicas, without fsync and without eligible leader replicas"},
	DisksLost:         {"disks-lost", "P1", "disks lost on as many replicas as min.insync.replicas"},
	Retained:          {"retention", "P1", "retention, before the rest of the log was lost"},
	Compacted:         {"compaction", "P3", "compaction"},
	AcksNone:          {"acks-0", "P1", "acks=0"},
	AcksLeader:        {"acks-1", "P1", "acks=1"},
	EpochForgotten: {"epoch-forgotten", "P1", "the transaction coordinator lost records: a " +
		"producer epoch was issued twice, and a batch was mistaken for a duplicate"},
	// A request that was not answered, and sent again, may come late and be taken for one of the producer's
	// next transaction, which has the same epoch (KAFKA-17754). So a late EndTxn commits or aborts half of
	// that, and a late TxnOffsetCommit takes its offsets back. Version 2 raises the epoch at each end.
	LateRequest: {"late-request", "P6", "transaction.version 1: a delayed request became part " +
		"of the producer's next transaction (KIP-890)"},

	RecordsLost:   {"records-lost", "P2", "the partition has lost the records at that offset, or records of that transaction, as its configuration allows"},
	OffsetsLost:   {"offsets-lost", "P7", "__consumer_offsets has lost that commit, or records of that group's members, as its configuration allows"},
	DecisionsLost: {"decisions-lost", "P6", "__transaction_state has lost records of that transactional id, as its configuration allows"},
	TransactionHangs: {"transaction-hangs", "P9", "a transaction hangs, because its records or " +
		"its coordinator's decision were lost, as the configuration allows"},
	MemberMisled: {"member-misled", "P6", "a deposed group coordinator returned a stale " +
		"committed offset to a member"},

	ProducerUnknown: {"producer-unknown", "P5", "the leader's log start offset was above " +
		"all of the producer's records"},
	BatchRepeated: {"batch-repeated", "P5", "a leader that had lost the producer's " +
		"state appended a batch twice"},
	ProducerCompacted: {"producer-compacted", "P5", "compaction removed a batch of the " +
		"producer between two of its other batches"},
	TransactionCutOff: {"transaction-cut-off", "P6", "a transaction began below the log " +
		"start offset"},
	TransactionCompacted: {"transaction-compacted", "P6", "compaction removed the first batch " +
		"of a transaction"},

	LetterRepeated: {"letter-repeated", "P11", "a leader wrote a dead letter, and lost its " +
		"leadership before the share state recorded that (KIP-1191)"},
	LeaderDeposed: {"leader-deposed", "P11", "a deposed leader delivered a record to a member " +
		"of a share group"},
	LettersLost: {"letters-lost", "P9", "a dead letter could not be written for half a minute (KIP-1191)"},

	KafkaElection: {"kafka-election", "P12", "Apache Kafka's election rule (unclean.recovery.rule=kafka) " +
		"chose a leader without records that another disk held"},
	ReplicaAbsent: {"replica-absent", "P12", "the replicas that held the records were absent for " +
		"longer than unclean.recovery.timeout.ms"},
	LogsDiverged: {"logs-diverged", "P12", "two logs diverged, and no surviving disk showed which " +
		"one was committed; the other one is set aside"},

	MetadataForked: {"metadata-forked", "P4", "a majority of the voters lost their disks and " +
		"continued without committed metadata; the run is cut short, and only I22, I25, " +
		"I26, I27 and the cluster's health are checked"},
}

func (x Excuse) String() string { return excuseRows[x].Name }

// Text is the excuse in a sentence.
func (x Excuse) Text() string { return excuseRows[x].Text }

// ExcuseRows is the table of excuses.
func ExcuseRows() []ExcuseRow { return excuseRows[NoExcuse+1:] }

// ParseExcuse finds an excuse by its name; an empty name is none.
func ParseExcuse(name string) (Excuse, error) {
	names := make([]string, 0, NumExcuses)
	for x := range NumExcuses {
		if x.String() == name {
			return x, nil
		}
		names = append(names, x.String())
	}
	return NoExcuse, fmt.Errorf("no excuse %q; there are: %s", name, strings.Join(names[1:], ", "))
}

// Excuses are what the checkers of one run have excused.
type Excuses struct {
	Taken  [NumExcuses]bool
	strict Excuse // does not count
}

// take excuses something. It reports false if there is no excuse, or if the run is strict about it.
func (e *Excuses) take(x Excuse) bool {
	if x == NoExcuse || x == e.strict {
		return false
	}
	e.Taken[x] = true
	return true
}

// takeIf is take for an excuse that may not apply.
func (e *Excuses) takeIf(x Excuse, applies bool) bool { return applies && e.take(x) }
