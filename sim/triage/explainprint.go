//go:build !webui

// The web UI prints no tables, and the table library would add to its download.

package triage

import (
	"fmt"
	"io"

	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/lockstep/lockstep/sim/words"
)

// Print writes the explanation for people; the verdict is its last line.
func (x *Explanation) Print(w io.Writer) {
	columns := []tw.Align{tw.AlignRight, tw.AlignLeft, tw.AlignLeft, tw.AlignLeft}
	t := table.New(w, tablewriter.WithRowAlignmentConfig(tw.CellAlignment{PerColumn: columns}))
	for i := range x.Causes {
		c := &x.Causes[i]
		_ = t.Append(trace.Clock(c.T), c.Node, c.What, c.Why)
	}
	_ = t.Render()
	if x.Left > 0 {
		fmt.Fprintf(w, "%s with less relevant events omitted\n", words.Count(x.Left, "line"))
	}
	fmt.Fprintln(w)
	if found := x.Result.Violations; len(found) > 0 && found[0].Title != "" {
		table.Paragraph(w, "checker: ", judge.Describe(found[0].Checker))
	}
	table.Paragraph(w, "", x.Verdict())
}
