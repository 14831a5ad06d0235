package table

import (
	"io"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/olekukonko/tablewriter/pkg/twwidth"
	"github.com/olekukonko/tablewriter/renderer"
	"github.com/olekukonko/tablewriter/tw"
)

// fitted renders a table no wider than its terminal. It first wraps the headers, and then the
// widest columns, at their spaces. If the table is still too wide, it prints the columns in several
// parts, and each part repeats the first column. It never breaks a word, so a link stays whole.
type fitted struct {
	*renderer.Blueprint
	to      io.Writer
	rows    [][]cell
	headers int // how many of the rows are the header
}

type cell struct {
	text  string
	align tw.Align
}

const (
	gap = 2 // between two columns, and at both edges together
	// narrowestProse is the least width to which a column's values are wrapped.
	narrowestProse = 20
)

// Start implements tw.Renderer.
func (f *fitted) Start(io.Writer) error {
	f.rows, f.headers = nil, 0
	return nil
}

// Header implements tw.Renderer.
func (f *fitted) Header(lines [][]string, ctx tw.Formatting) {
	f.add(lines[0], ctx, tw.AlignCenter)
	f.headers++
}

// Row implements tw.Renderer.
func (f *fitted) Row(row []string, ctx tw.Formatting) { f.add(row, ctx, tw.AlignLeft) }

// Footer implements tw.Renderer.
func (f *fitted) Footer(lines [][]string, ctx tw.Formatting) { f.add(lines[0], ctx, tw.AlignRight) }

// Line implements tw.Renderer. The tables have no lines.
func (f *fitted) Line(tw.Formatting) {}

func (f *fitted) add(texts []string, ctx tw.Formatting, otherwise tw.Align) {
	row := make([]cell, len(ctx.Row.Widths))
	for i := range min(len(texts), len(row)) {
		row[i] = cell{safetext.Line(texts[i]), ctx.Row.Current[i].Align}
		if !slices.Contains([]tw.Align{tw.AlignLeft, tw.AlignRight, tw.AlignCenter}, row[i].align) {
			row[i].align = otherwise
		}
	}
	f.rows = append(f.rows, row)
}

// Close implements tw.Renderer.
func (f *fitted) Close() error {
	if len(f.rows) == 0 {
		return nil
	}
	limit := Width(f.to)
	natural, values, least := f.widths()
	var out strings.Builder
	for i, part := range splitColumns(least, limit) {
		if i > 0 {
			out.WriteByte('\n')
		}
		widths := shrink(pick(natural, part), pick(values, part), limit)
		widths = shrink(widths, pick(least, part), limit)
		for _, row := range f.rows {
			writeRow(&out, pick(row, part), widths)
		}
	}
	_, err := io.WriteString(f.to, out.String())
	return err
}

// widths returns each column's width without wrapping, with only its header wrapped, and with as
// much wrapping as stays readable.
func (f *fitted) widths() (natural, values, least []int) {
	n := len(f.rows[0])
	natural, values, least = make([]int, n), make([]int, n), make([]int, n)
	for r, row := range f.rows {
		for i, c := range row {
			natural[i] = max(natural[i], twwidth.Width(c.text))
			if r >= f.headers {
				values[i] = max(values[i], twwidth.Width(c.text))
				least[i] = max(least[i], min(twwidth.Width(c.text), narrowestProse))
			}
			for word := range strings.FieldsSeq(c.text) {
				least[i] = max(least[i], twwidth.Width(word))
			}
			values[i] = max(values[i], least[i])
		}
	}
	return natural, values, least
}

// splitColumns groups the columns into parts that fit. Each part begins with column 0. A column
// that does not fit next to column 0 stays in the current part, because a new one gains nothing.
func splitColumns(least []int, limit int) [][]int {
	parts := [][]int{{0}}
	for i := 1; i < len(least); i++ {
		last := len(parts) - 1
		joined := append(slices.Clone(parts[last]), i)
		if total(pick(least, joined)) <= limit || total(pick(least, []int{0, i})) > limit {
			parts[last] = joined
		} else {
			parts = append(parts, []int{0, i})
		}
	}
	return parts
}

// shrink narrows the widest column that can be narrowed until the table fits.
func shrink(widths, least []int, limit int) []int {
	for total(widths) > limit {
		widest := -1
		for i, w := range widths {
			if w > least[i] && (widest < 0 || w > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		widths[widest]--
	}
	return widths
}

func total(widths []int) (sum int) {
	for _, w := range widths {
		sum += w + gap
	}
	return sum
}

func pick[T any](all []T, indexes []int) (some []T) {
	for _, i := range indexes {
		some = append(some, all[i])
	}
	return some
}

func writeRow(out *strings.Builder, row []cell, widths []int) {
	wrapped, height := make([][]string, len(row)), 1
	for i, c := range row {
		wrapped[i] = Wrap(c.text, widths[i])
		height = max(height, len(wrapped[i]))
	}
	for n := range height {
		var line strings.Builder
		for i, c := range row {
			text := ""
			if n < len(wrapped[i]) {
				text = wrapped[i][n]
			}
			line.WriteString(" " + pad(text, widths[i], c.align) + " ")
		}
		out.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
}

func pad(text string, width int, align tw.Align) string {
	spare, before := max(width-twwidth.Width(text), 0), 0
	switch align {
	case tw.AlignRight:
		before = spare
	case tw.AlignCenter:
		before = spare / 2
	}
	return strings.Repeat(" ", before) + text + strings.Repeat(" ", spare-before)
}
