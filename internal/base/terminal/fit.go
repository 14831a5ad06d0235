package terminal

import (
	"strings"
	"unicode/utf8"
)

// narrowest is the least width to which the last column of a line is wrapped.
const narrowest = 20

// Fit wraps the lines of text that are wider than columns. With 0 columns it changes nothing, so
// that a program that reads the text gets whole lines. It never breaks a word.
//
// A line's last column begins after its last two spaces in a row. Only that column is wrapped.
func Fit(text string, columns int) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		content := strings.TrimRight(line, " \n")
		if columns == 0 || width(strings.TrimSuffix(line, "\n")) <= columns {
			b.WriteString(line)
			continue
		}
		wrap(&b, content, columns)
		if strings.HasSuffix(line, "\n") {
			b.WriteByte('\n')
		}
	}
	return b.String()
}

func wrap(b *strings.Builder, line string, columns int) {
	start := 0
	if gap := strings.LastIndex(line, "  "); gap >= 0 {
		start = gap + 2
	} else if strings.HasPrefix(line, "- ") {
		start = 2
	}
	current := line[:start]
	indent := min(width(current), columns-narrowest)
	for i, word := range strings.Fields(line[start:]) {
		if i > 0 {
			current += " "
		}
		if width(current)+width(word) > columns {
			if done := strings.TrimRight(current, " "); done != "" {
				b.WriteString(done + "\n")
			}
			current = strings.Repeat(" ", max(min(indent, columns-width(word)), 0))
		}
		current += word
	}
	b.WriteString(current)
}

func width(s string) int { return utf8.RuneCountInString(s) }
