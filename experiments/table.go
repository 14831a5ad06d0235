package experiments

import (
	"fmt"
	"io"
	"slices"

	"github.com/lockstep/lockstep/internal/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"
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
	experiment   *Experiment
}

// Row is a case.
type Row struct {
	Case   string `json:"case"`
	Seeds  uint64 `json:"seeds"` // that passed: the numbers are theirs
	Cells  []Cell `json:"cells"`
	Link   string `json:"link"` // plays the first seed, as lockstep replay and the page take it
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
}

// Judged is a claim, and whether the numbers bear it out.
type Judged struct {
	Text  string `json:"claim"`
	Holds bool   `json:"holds"`
}

func newTable(e *Experiment, o *Options) *Table {
	t := &Table{Name: e.Name, Question: e.Question, From: o.From, Seeds: o.Seeds, experiment: e}
	if !e.ownRules {
		t.ElectionRule = electionrule.OrKafka(o.ElectionRule)
	}
	for i := range e.Cases {
		row := &Row{Case: e.Cases[i].Name, Cells: make([]Cell, len(e.Columns)),
			played: make([]bool, o.Seeds), Link: newPlan(e, &e.Cases[i], o.From, o.ElectionRule).Link()}
		for j, c := range e.Columns {
			row.Cells[j].Column = c.Name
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
		for i := range row.Cells {
			if row.Case == name && row.Cells[i].Column == column {
				return &row.Cells[i]
			}
		}
	}
	panic(fmt.Sprintf("experiments: %s has no %q of %q", t.Name, column, name))
}

// keepsPromises is a claim of every experiment.
const keepsPromises = "No run breaks a promise of its configuration."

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

// Print writes the table for people.
func (t *Table) Print(w io.Writer) {
	fmt.Fprintf(w, "%s\n\n", t.Question)
	header := []string{t.experiment.Varies}
	for _, c := range t.experiment.Columns {
		header = append(header, c.Name)
	}
	table := sim.NewTable(w, tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeader(header),
		tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft))
	for _, row := range t.Rows {
		cells := []string{row.Case}
		for i := range row.Cells {
			cells = append(cells, row.Cells[i].String())
		}
		_ = table.Append(cells)
	}
	_ = table.Render()
	fmt.Fprintln(w)
	for _, j := range t.Shape {
		mark := "holds:"
		if !j.Holds {
			mark = "REFUTED:"
		}
		fmt.Fprintf(w, "%-8s %s\n", mark, j.Text)
	}
	t.printFailures(w)
	fmt.Fprintf(w, "\n%s of each case in %.1f s; in brackets where a number lies at 95 %%\n",
		sim.Count(t.Seeds, "seed"), t.WallSeconds)
	if t.ElectionRule != "" {
		fmt.Fprintln(w, electionrule.Describe(t.ElectionRule))
	}
}

// mostFailures is how many are told one by one.
const mostFailures = 3

func (t *Table) printFailures(w io.Writer) {
	for i, f := range t.Failures {
		if i == mostFailures {
			fmt.Fprintf(w, "and %s\n", sim.Count(len(t.Failures)-i, "more run"))
			return
		}
		fmt.Fprintf(w, "\nnot counted: seed %d of %s: %s: %s\n", f.Seed, f.Case, f.Verdict,
			f.Reason)
		fmt.Fprintf(w, "    lockstep experiment %s --case '%s' --seed-from %d "+
			"--election-rule %s --schedule >seed.txt\n",
			t.Name, f.Case, f.Seed, electionrule.OrKafka(t.ElectionRule))
	}
}

// String is the number, and where it lies. What no run has shown may still happen, but not often.
func (c *Cell) String() string {
	value, low, high := measure.Number(c.Value), measure.Number(c.Low), measure.Number(c.High)
	switch {
	case c.Runs.Of == 0:
		return "no run"
	case c.Runs.Seen == 0:
		_, most := c.Runs.Bounds()
		return fmt.Sprintf("0 (in at most %s %% of runs)", measure.Number(100*most))
	case c.High-c.Low <= c.Value/100:
		return value
	}
	return fmt.Sprintf("%s (%s to %s)", value, low, high)
}
