package kafkatools

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

// column has a title and Kafka's minimum width.
type column struct {
	title string
	width int
}

// table is output in columns. A cell that is nil or "" has no value, and is printed as "-".
type table struct {
	columns   []column
	rows      [][]any
	separator string // default: a space
}

func (t *table) add(cells ...any) { t.rows = append(t.rows, cells) }

// without removes the columns with the given titles.
func (t *table) without(titles ...string) {
	for _, title := range titles {
		for i, c := range t.columns {
			if c.title != title {
				continue
			}
			t.columns = append(t.columns[:i:i], t.columns[i+1:]...)
			for r, row := range t.rows {
				t.rows[r] = append(row[:i:i], row[i+1:]...)
			}
			break
		}
	}
}

func (t *table) print(w io.Writer) {
	lines, widths := [][]string{nil}, []int(nil)
	for _, c := range t.columns {
		lines[0], widths = append(lines[0], c.title), append(widths, max(c.width, len(c.title)))
	}
	for _, row := range t.rows {
		var line []string
		for i, cell := range row {
			text := "-"
			if cell != nil && cell != "" {
				text = safetext.Line(fmt.Sprint(cell))
			}
			line, widths[i] = append(line, text), max(widths[i], utf8.RuneCountInString(text))
		}
		lines = append(lines, line)
	}
	separator := t.separator
	if separator == "" {
		separator = " "
	}
	for _, line := range lines {
		for i := range line[:len(line)-1] {
			line[i] += strings.Repeat(" ", widths[i]-utf8.RuneCountInString(line[i]))
		}
		fmt.Fprintln(w, strings.Join(line, separator))
	}
}

// jsonKeys turns a title into a key: LOG-END-OFFSET into log_end_offset, #MEMBERS into members.
var jsonKeys = strings.NewReplacer("-", "_", "#", "", " (ID)", "")

// printJSON prints an object for each row, one on a line.
func (t *table) printJSON(w io.Writer) {
	for _, row := range t.rows {
		object := map[string]any{}
		for i, cell := range row {
			if cell == "" {
				cell = nil
			}
			object[strings.ToLower(jsonKeys.Replace(t.columns[i].title))] = cell
		}
		line, _ := json.Marshal(object) // of strings, numbers and booleans
		printf(w, "%s\n", string(line))
	}
}
