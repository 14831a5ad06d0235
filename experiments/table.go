package experiments

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
)

// Table is what an experiment has shown.
type Table struct {
	Name        string    `json:"experiment"`
	Question    string    `json:"question"`
	From        uint64    `json:"seedFrom"`
	Seeds       uint64    `json:"seeds"`
	Rows        []*Row    `json:"rows"`
	Shape       []Judged  `json:"shape"`
	Failures    []Failure `json:"failures,omitempty"`
	WallSeconds float64   `json:"wallSeconds"`
	Interrupted bool      `json:"interrupted,omitempty"`
	// ElectionRule is unclean.recovery.rule of all runs; empty if the cases differ in it.
	ElectionRule string `json:"electionRule,omitempty"`
	Model        string `json:"model,omitempty"` // "lockstepd" if the runs have all its rules
	experiment   *Experiment
}

// Row is a case.
type Row struct {
	Case  string `json:"case"`
	Seeds uint64 `json:"seeds"` // that passed: the numbers are theirs
	Cells []Cell `json:"cells"`
	Link  string `json:"link"` // plays the first seed, as lockstep replay and the page take it
	// Label is the case as tables and pictures show it, under the title of its Scenario.
	Label    string `json:"label"`
	Scenario string `json:"scenario,omitempty"`

	values [][]float64
	played []bool
}

// Cell is a measure of a case: one number, and where it lies at 95 %.
type Cell struct {
	Column string  `json:"column"`
	Value  float64 `json:"value"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
	// Runs are those in which the number was above 0.
	Runs measure.Rate `json:"runs"`
	// Label is the column's heading in tables and pictures.
	Label string `json:"label"`
	// Never counts the runs in which an outage ended only with the fault.
	Never int `json:"never,omitempty"`
}

// Judged is a claim, and whether the numbers bear it out.
type Judged struct {
	Text  string `json:"claim"`
	Holds bool   `json:"holds"`
}

func newTable(e *Experiment, o *Options) *Table {
	t := &Table{Name: e.Name, Question: e.Question, From: o.From, Seeds: o.Seeds, experiment: e}
	if o.ElectionRule == electionrule.Lockstepd {
		t.Model = o.ElectionRule
	}
	if !e.ownRules {
		t.ElectionRule = electionrule.OrKafka(o.ElectionRule)
	}
	for i := range e.Cases {
		row := &Row{Case: e.Cases[i].Name, Cells: make([]Cell, len(e.Columns)),
			played: make([]bool, o.Seeds), Link: newPlan(e, &e.Cases[i], o.From, o.ElectionRule).Link()}
		row.Scenario, row.Label = e.describe(row.Case)
		for j, c := range e.Columns {
			row.Cells[j].Column, row.Cells[j].Label = c.Name, labelOf(c.Name)
			row.values = append(row.values, make([]float64, o.Seeds))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// sample is a column's numbers, by seed, of the runs that passed.
func (row *Row) sample(column int) (s measure.Sample) {
	for seed, x := range row.values[column] {
		if row.played[seed] {
			s = append(s, x)
		}
	}
	return s
}

// Summary makes one number of many.
type Summary int

// The summaries.
const (
	Median Summary = iota
	Mean
	Share // of the runs, in percent, in which the number is above 0
)

func (how Summary) of(s measure.Sample, c *Cell) {
	for _, x := range s {
		c.Runs.Count(x > 0)
	}
	switch how {
	case Median:
		c.Value, c.Low, c.High = s.Median()
	case Mean:
		c.Value, c.Low, c.High = s.Mean()
	case Share:
		low, high := c.Runs.Bounds()
		share := float64(c.Runs.Seen) / float64(max(c.Runs.Of, 1))
		c.Value, c.Low, c.High = 100*share, 100*low, 100*high
	}
}

// At is the number of a case and a column, which there must be.
func (t *Table) At(name, column string) float64 { return t.cell(name, column).Value }

// most is a column's highest number.
func (t *Table) most(column string) (most float64) {
	for _, row := range t.Rows {
		most = max(most, t.At(row.Case, column))
	}
	return most
}

// least is a column's lowest number.
func (t *Table) least(column string) float64 {
	least := t.most(column)
	for _, row := range t.Rows {
		least = min(least, t.At(row.Case, column))
	}
	return least
}

func (t *Table) cell(name, column string) *Cell {
	for _, row := range t.Rows {
		if row.Case == name {
			return row.cell(column)
		}
	}
	panic(fmt.Sprintf("experiments: %s has no case %q", t.Name, name))
}

func (row *Row) cell(column string) *Cell {
	for i := range row.Cells {
		if row.Cells[i].Column == column {
			return &row.Cells[i]
		}
	}
	panic(fmt.Sprintf("experiments: case %q has no column %q", row.Case, column))
}

// keepsPromises is a claim of every experiment.
const keepsPromises = "No run violates a guarantee of its configuration."

// judge compares the shape with the numbers.
func (t *Table) judge() {
	t.Shape = []Judged{{keepsPromises, !t.breaksPromises()}}
	for _, c := range t.experiment.Shape {
		t.Shape = append(t.Shape, Judged{c.Text, c.Holds(t)})
	}
}

func (t *Table) breaksPromises() bool {
	return slices.ContainsFunc(t.Failures, func(f Failure) bool {
		return f.Verdict == sim.Violated
	})
}

// Holds reports whether the table has the shape that it must have.
func (t *Table) Holds() bool {
	for _, j := range t.Shape {
		if !j.Holds {
			return false
		}
	}
	return true
}

// String is the number, and where it lies. What no run has shown may still happen, but not often.
func (c *Cell) String() string {
	value, low, high := measure.Number(c.Value), measure.Number(c.Low), measure.Number(c.High)
	switch {
	case c.Runs.Of == 0:
		return "no run"
	case c.Runs.Seen == 0:
		return fmt.Sprintf("0 (in all %d runs)", c.Runs.Of)
	case c.High-c.Low <= c.Value/100:
		return value
	}
	return fmt.Sprintf("%s (%s to %s)", value, low, high)
}
