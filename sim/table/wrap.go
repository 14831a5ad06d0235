package table

import (
	"fmt"
	"io"
	"strings"

	"github.com/olekukonko/tablewriter/pkg/twwidth"
)

// defaultWidth is the width of output that does not go to a terminal.
const defaultWidth = 100

// Width returns how many columns a line of w may have. A writer to a terminal reports that with a
// method Columns.
func Width(w io.Writer) int {
	if terminal, ok := w.(interface{ Columns() int }); ok && terminal.Columns() > 0 {
		return terminal.Columns()
	}
	return defaultWidth
}

// Wrap breaks a line at its spaces into lines of at most width columns. A longer word stays whole.
func Wrap(text string, width int) (lines []string) {
	if twwidth.Width(text) <= width {
		return []string{text}
	}
	for word := range strings.FieldsSeq(text) {
		last := len(lines) - 1
		if last >= 0 && twwidth.Width(lines[last])+1+twwidth.Width(word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// Paragraph writes text after a prefix, wrapped to the width of w. The following lines are
// indented as far as the prefix reaches.
func Paragraph(w io.Writer, prefix, text string) {
	indent := twwidth.Width(prefix)
	for _, line := range Wrap(text, max(Width(w)-indent, narrowestProse)) {
		fmt.Fprintf(w, "%s%s\n", prefix, line)
		prefix = strings.Repeat(" ", indent)
	}
}
