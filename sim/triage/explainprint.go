//go:build !webui

// The web UI prints no tables, and the table library would add to its download.

package triage

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/lockstep/lockstep/sim/words"
)

// longWord matches a word, such as a path, that would split a table of 100 columns in two.
var longWord = regexp.MustCompile(`(\S{24})\S{5,}(\S{26})`)

// Print writes the explanation for people; the verdict is its last line.
func (x *Explanation) Print(w io.Writer) {
	columns := []tw.Align{tw.AlignRight, tw.AlignLeft, tw.AlignLeft, tw.AlignLeft}
	t := table.New(w, tablewriter.WithRowAlignmentConfig(tw.CellAlignment{PerColumn: columns}))
	for i := range x.Causes {
		c := &x.Causes[i]
		_ = t.Append(trace.Clock(c.T), c.Node, longWord.ReplaceAllString(c.What, "$1..$2"), c.Why)
	}
	_ = t.Render()
	if x.Left > 0 {
		fmt.Fprintf(w, "%s with less relevant events omitted\n", words.Count(x.Left, "line"))
	}
	x.printCode(w)
	fmt.Fprintln(w)
	x.printHarms(w)
	if found := x.Result.Violations; len(found) > 0 && found[0].Title != "" {
		table.Paragraph(w, "checker: ", judge.Describe(found[0].Checker))
	}
	table.Paragraph(w, "", x.Verdict())
}

// printHarms prints the harms behind the waivers that the run has used, or was denied.
func (x *Explanation) printHarms(w io.Writer) {
	for _, line := range judge.HarmLines(x.Result.Unchecked, x.Result.Violations) {
		table.Paragraph(w, line.Label, line.Harm)
	}
}

// printCode prints where the core was at the most relevant events, one of each kind.
func (x *Explanation) printCode(w io.Writer) {
	const most = 3
	var chosen []Cause
	for _, c := range slices.SortedStableFunc(slices.Values(x.Causes), func(a, b Cause) int {
		return cmp.Or(b.weight-a.weight, b.order-a.order)
	}) {
		isKnown := slices.ContainsFunc(chosen, func(o Cause) bool { return o.Why == c.Why || o.Code == c.Code })
		if c.isDecisive && c.Code != "" && len(chosen) < most && !isKnown {
			chosen = append(chosen, c)
		}
	}
	slices.SortFunc(chosen, func(a, b Cause) int { return a.order - b.order })
	for _, c := range chosen {
		kind, _, _ := strings.Cut(c.What, " ")
		fmt.Fprintf(w, "\ncode of %s on %s at %s:\n", kind, c.Node, trace.Clock(c.T))
		for frame := range strings.SplitSeq(c.Code, "\n") {
			table.Paragraph(w, "  ", frame)
		}
	}
}
