package experiments

import (
	"cmp"
	"fmt"
	"io"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"
)

// mostWithIntervals is how many columns fit on a screen with their confidence intervals.
const mostWithIntervals = 4

// Print writes the table for people.
func (t *Table) Print(w io.Writer) {
	format, brackets := (*Cell).withInterval, "Brackets are 95 % confidence intervals."
	if len(t.experiment.Columns) > mostWithIntervals {
		format, brackets = (*Cell).rounded, "--json has the 95 % confidence intervals."
	}
	if t.experiment.hasOutages() {
		format = (*Cell).outage
	}
	table.Paragraph(w, "", t.Question)
	for _, rows := range t.byScenario() {
		fmt.Fprintln(w)
		t.printRows(w, rows, format)
	}
	if notes := t.experiment.notes; notes != "" {
		fmt.Fprintln(w)
		table.Paragraph(w, "", notes)
	}
	fmt.Fprintln(w)
	for _, j := range t.Shape {
		mark := "holds:   "
		if t.Interrupted {
			mark = "open:    "
		} else if !j.Holds {
			mark = "REFUTED: "
		}
		table.Paragraph(w, mark, j.Text)
	}
	t.printFailures(w)
	fmt.Fprintln(w)
	table.Paragraph(w, "", t.footnote(brackets))
	if t.ElectionRule != "" {
		table.Paragraph(w, "", electionrule.Describe(cmp.Or(t.Model, t.ElectionRule)))
	}
}

func (t *Table) printRows(w io.Writer, rows []*Row, format func(c *Cell) string) {
	if title := rows[0].Scenario; title != "" {
		table.Paragraph(w, "", title)
	}
	header := []string{t.experiment.Varies}
	for _, c := range rows[0].Cells {
		header = append(header, c.Label)
	}
	out := table.New(w, tablewriter.WithHeaderAutoFormat(tw.Off), tablewriter.WithHeader(header),
		tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft))
	for _, row := range rows {
		cells := []string{row.Label}
		for i := range row.Cells {
			cells = append(cells, format(&row.Cells[i]))
		}
		_ = out.Append(cells)
	}
	_ = out.Render()
}

// footnote states how far the numbers can be trusted.
func (t *Table) footnote(brackets string) string {
	fewest := t.Seeds
	for _, row := range t.Rows {
		fewest = min(fewest, row.Seeds)
	}
	_, most := measure.Rate{Of: int(fewest)}.Bounds()
	seeds := sim.Count(t.Seeds, "seed")
	if t.Interrupted {
		seeds = fmt.Sprintf("Interrupted after %d of %s", fewest, seeds)
	}
	text := fmt.Sprintf("%s of each case in %.1f s. %s", seeds, t.WallSeconds, brackets)
	if t.experiment.hasOutages() { // no outage is 0
		return text
	}
	return fmt.Sprintf("%s A 0 occurred in every run; another value may still occur in up to "+
		"%s %% of runs.", text, measure.Number(100*most))
}

// withInterval is String without the bound of a zero, which the footnote gives once.
func (c *Cell) withInterval() string {
	if c.Runs.Of > 0 && c.Runs.Seen == 0 {
		return "0"
	}
	return c.String()
}

// rounded is the number in few columns. Only a true zero is shown as 0.
func (c *Cell) rounded() string {
	switch {
	case c.Runs.Of == 0:
		return "no run"
	case c.Value > 0 && c.Value < 1:
		return "<1"
	}
	return fmt.Sprintf("%.0f", c.Value)
}

// outage is the number as the seconds of an outage.
func (c *Cell) outage() string {
	switch {
	case c.Runs.Of == 0:
		return "no run"
	case 2*c.Never > c.Runs.Of:
		return "never"
	case c.Value < 0.1:
		return "<0.1"
	}
	return fmt.Sprintf("%.1f", c.Value)
}

// mostFailures is how many are listed one by one.
const mostFailures = 3

func (t *Table) printFailures(w io.Writer) {
	for i, f := range t.Failures {
		if i == mostFailures {
			fmt.Fprintf(w, "and %s\n", sim.Count(len(t.Failures)-i, "more run"))
			return
		}
		fmt.Fprintln(w)
		table.Paragraph(w, "not counted: ",
			fmt.Sprintf("seed %d of %s: %s: %s", f.Seed, f.Case, f.Verdict, f.Reason))
		rules := "--election-rule " + electionrule.OrKafka(t.ElectionRule)
		if t.Model != "" {
			rules = "--model " + t.Model
		}
		fmt.Fprintf(w, "    lockstep experiment %s --case '%s' \\\n"+
			"      --seed-from %d %s --schedule >seed.txt\n",
			t.Name, f.Case, f.Seed, rules)
	}
}
