package class

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// ReadNames reads a list of students: one name a line, as people type it and as spreadsheets save
// it. A header, a title above it, empty rows and empty cells mean nothing. Names stay as they are
// written. A table is an error unless its header says which columns hold the whole name.
func ReadNames(text string) (names []string, err error) {
	rows, err := readRows(text)
	if err != nil {
		return nil, err
	}
	var header row
	var columns []int
	if i := slices.IndexFunc(rows, func(r row) bool { return r.columns() != nil }); i >= 0 {
		header, columns, rows = rows[i], rows[i].columns(), rows[i+1:]
		if err := header.checkHeader(columns); err != nil {
			return nil, err
		}
	}
	for _, r := range rows {
		name, err := r.name(columns)
		if err != nil {
			return nil, err
		}
		if name != "" && !r.isCanvasRow(&header, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil, errors.New("there are no names in it: write one a line")
	}
	return names, nil
}

// row is a line of a list.
type row struct {
	line  int
	whole string // as it is written
	cells []string
}

// name is the row's name: that in the columns or, if there are none, its only cell.
func (r *row) name(columns []int) (string, error) {
	filled := r.filled()
	switch {
	case columns != nil:
		var parts []string
		for _, at := range columns {
			if at < len(r.cells) && r.cells[at] != "" {
				parts = append(parts, r.cells[at])
			}
		}
		return strings.Join(parts, " "), nil
	case len(filled) == 0:
		return "", nil
	case len(filled) == 1:
		return filled[0], nil
	}
	return "", fmt.Errorf("line %d has %d cells, and no known header says which is the name: %s",
		r.line, len(filled), headerAdvice)
}

// filled are the cells that are not empty.
func (r *row) filled() []string {
	return slices.DeleteFunc(slices.Clone(r.cells), func(cell string) bool { return cell == "" })
}

// readRows reads the rows of a list. What is between cells is what is so in the header. Without one
// it is no comma: a name may have one.
func readRows(text string) (rows []row, err error) {
	text = excel.ReplaceAllString(lineEnds.Replace(text), "\n")
	for _, sign := range []struct {
		separators string // the surest one first
		isSeen     func(r row) bool
	}{{"\t;,", isHeader}, {"\t;", hasCells}} {
		for _, comma := range sign.separators {
			if rows, err = readWith(text, comma); err != nil {
				return nil, err
			}
			if slices.ContainsFunc(rows, sign.isSeen) {
				return rows, nil
			}
		}
	}
	if rows, err = readWith(text, ','); err != nil {
		return nil, err
	}
	for i := range rows {
		if r := &rows[i]; len(r.filled()) > 1 && nameWithComma.MatchString(r.whole) {
			r.cells = []string{strings.TrimSpace(strings.TrimRight(r.whole, ","))}
		}
	}
	return rows, nil
}

// nameWithComma matches "King, Martin" and "King, Martin, Jr.". A comma without a blank after it, a
// digit or an address belongs to a table.
var nameWithComma = regexp.MustCompile(`^[^,@\d]+, [^,@\d]+(, ([JS]r\.?|[IV]+))?[,\s]*$`)

// lineEnds are those of Windows and of old Macs.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// excel is a first line with which Excel says what is between cells.
var excel = regexp.MustCompile(`^sep=.\n`)

// isHeader reports whether a row has several cells, and says which ones are names.
func isHeader(r row) bool { return hasCells(r) && r.columns() != nil }

func hasCells(r row) bool { return len(r.cells) > 1 }

func readWith(text string, comma rune) (rows []row, err error) {
	lines := strings.Split(text, "\n")
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.LazyQuotes, r.FieldsPerRecord = comma, true, -1
	for {
		cells, err := r.Read()
		if err == io.EOF {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		line, _ := r.FieldPos(0)
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		rows = append(rows, row{line, lines[line-1], cells})
	}
}
