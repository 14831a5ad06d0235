package check

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Excuse is why something that looks like a broken promise is none. A checker first finds what is wrong,
// and then asks whether there is an excuse. Each that is taken is counted: one that is never taken can go,
// and one that is taken often may hide a bug.
type Excuse = judge.Excuse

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

// ExcuseRow describes an excuse.
type ExcuseRow struct {
	Name    string `json:"name"`
	Promise string `json:"promise"` // that would be broken without it
	Text    string `json:"text"`
}

// ExcuseRows is the table of excuses.
func ExcuseRows() (rows []ExcuseRow) {
	for x := NoExcuse + 1; x < NumExcuses; x++ {
		row := judge.Waiver(x).Row()
		rows = append(rows, ExcuseRow{row.Name, row.Promise, row.Text})
	}
	return rows
}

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
type Excuses = judge.Excuses
