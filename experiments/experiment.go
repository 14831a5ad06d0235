// Package experiments asks the simulator what people argue about: one question, one command, one
// table, one picture.
//
// An experiment is a list of cases, each a change of the same small cluster, and of columns, each a
// measure of a run. Its shape is what the table must show: sentences that the numbers can refute.
// It also names a bug of the bank that refutes one, so it is known that the experiment would
// notice.
package experiments

// Experiment is one question, and how it is answered.
type Experiment struct {
	Name     string
	Question string
	Varies   string // what differs from case to case: the head of the first column
	Cases    []Case
	Columns  []Column
	Shape    []Claim
	Mutant   string // a bug of the bank that turns the result over
	Seeds    uint64 // of each case; 0: 100
	Quick    uint64 // of each case, in a test; 0: 4
	Traced   bool   // columns ask for Run.Events
	Points   bool   // the picture has a point for each case, the first column against the second

	ownRules  bool // each case chooses its election rule
	ownTiming bool // and whether it has fast fail-over

	// neverEnds is set if all columns are outages in seconds, which then share one scale. It reports
	// whether the outage of a column ended only with the fault.
	neverEnds func(r *Run, column int) bool

	notes     string     // printed below the table and the picture
	scenarios []scenario // group the cases; none: one group
	plot      *plot      // what Points shows instead of the first two columns; may be nil
}

// Case is a row: what is different from the usual cluster.
type Case struct {
	Name string
	Make func(p *Plan)
}

// Column is a measure of a run, and how those of many seeds become one number.
type Column struct {
	Name string
	Of   func(r *Run) float64
	As   Summary
}

// Claim is a sentence about the table that may be wrong.
type Claim struct {
	Text  string
	Holds func(t *Table) bool
}

// Find is the experiment with a name; nil if there is none.
func Find(name string) *Experiment {
	for _, e := range All() {
		if e.Name == name {
			return e
		}
	}
	return nil
}

func (e *Experiment) hasOutages() bool { return e.neverEnds != nil }

func (e *Experiment) add(name string, change func(p *Plan)) {
	e.Cases = append(e.Cases, Case{name, change})
}
