// Package table writes tables and counts for people, all in one style.
package table

import (
	"io"

	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/renderer"
	"github.com/olekukonko/tablewriter/tw"
)

// New is a table without lines, as all of this program's are; options add to that or overrule it.
// It fits the Width of w.
func New(w io.Writer, options ...tablewriter.Option) *tablewriter.Table {
	withoutLines := tw.Rendition{
		Borders:  tw.BorderNone,
		Settings: tw.Settings{Separators: tw.SeparatorsNone, Lines: tw.LinesNone},
	}
	return tablewriter.NewTable(w, append([]tablewriter.Option{
		tablewriter.WithRenderer(&fitted{Blueprint: renderer.NewBlueprint(withoutLines), to: w}),
		tablewriter.WithRowAutoWrap(tw.WrapNone),
	}, options...)...)
}

// NewLeft is a table whose first two columns begin at the left.
func NewLeft(w io.Writer) *tablewriter.Table {
	return New(w, tablewriter.WithRowAlignmentConfig(tw.CellAlignment{PerColumn: []tw.Align{tw.AlignLeft, tw.AlignLeft}}))
}

// NewText is a table of words: all columns and their headers begin at the left.
func NewText(w io.Writer) *tablewriter.Table {
	return New(w, tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft))
}
