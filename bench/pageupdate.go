package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A run of some sections updates their part of the pages. The other sections keep the figures of
// the run that the top of docs/figures.md names.

// checkPage returns an error if --page would replace figures with empty cells.
func (o *options) checkPage() error {
	if o.kafkaLib == "" || !o.merge && o.names != nil {
		return errors.New("--page needs KAFKA_LIB, and all servers or --merge")
	}
	rows := allRows()
	for _, r := range rows {
		begun := slices.ContainsFunc(rows, func(other row) bool {
			return other.section == r.section && o.selects(other.Name)
		})
		if begun && !o.selects(r.Name) && !o.merge {
			return fmt.Errorf("--page writes whole tables: add --rows %q, or --merge", "="+r.Name)
		}
	}
	return nil
}

// covers reports whether a row of the section has run.
func (r *report) covers(s *section) bool {
	return slices.ContainsFunc(allRows(), func(row row) bool {
		return row.section == s && r.hasRun(row.Name, s.servers)
	})
}

// updates returns the parts that the report replaces in a page with this text.
func (r *report) updates(text string, parts map[string]string) map[string]string {
	kept := slices.DeleteFunc(allRows(), func(row row) bool { return r.covers(row.section) })
	if len(kept) == 0 {
		return parts
	}
	// The first cells of the lines that stay. The README's header has an empty one.
	labels := []string{""}
	for _, row := range kept {
		labels = append(labels, row.Name)
		for _, h := range headlines {
			if h.row == row.Name {
				labels = append(labels, h.text)
			}
		}
	}
	updates := map[string]string{}
	for name, part := range parts {
		isKept := slices.ContainsFunc(kept, func(row row) bool { return row.section.name == name })
		switch {
		case name == runPart || isKept:
		case name == goalsPart || name == headlinePart:
			_, old, _, _ := cutPart(text, name) // writeParts reports missing markers
			updates[name] = keepLines(part, old, labels)
		default:
			updates[name] = part + "\n" + r.origin()
		}
	}
	return updates
}

// keepLines returns a table in which the lines with these first cells are those of the old table.
func keepLines(table, old string, labels []string) string {
	oldLines := map[string][]string{}
	for line := range strings.Lines(old) {
		oldLines[firstCell(line)] = append(oldLines[firstCell(line)], line)
	}
	var b strings.Builder
	for line := range strings.Lines(table) {
		label := firstCell(line)
		if lines := oldLines[label]; len(lines) > 0 && slices.Contains(labels, label) {
			line, oldLines[label] = lines[0], lines[1:]
		}
		b.WriteString(line)
	}
	return b.String()
}

func firstCell(line string) string {
	cell, _, _ := strings.Cut(strings.TrimPrefix(line, "|"), "|")
	return strings.TrimSpace(cell)
}
