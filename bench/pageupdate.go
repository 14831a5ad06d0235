package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// figuresRecord is the file of the figures, below the repository's root.
const figuresRecord = "docs/records/figures.json"

// figures is the record from which the tables of docs/figures.md and README.md are rendered.
type figures struct {
	Origins []string         // how and where each build was measured
	Rows    map[string]table // the lines of each row, by its name
}

// updated replaces the rows that the run has measured on all their servers. Every other row keeps
// its figures, and the name of its build.
func (r *report) updated(old figures) figures {
	f, builds := figures{Rows: map[string]table{}}, map[string]bool{}
	for _, row := range allRows() {
		f.Rows[row.Name] = r.linesOf(row, old.Rows[row.Name])
		builds[buildIn(f.Rows[row.Name])] = true
	}
	for _, origin := range slices.Concat(old.Origins, r.origins()) {
		build, _, _ := strings.Cut(origin, ": ")
		if builds[build] && !slices.Contains(f.Origins, origin) {
			f.Origins = append(f.Origins, origin)
		}
	}
	return f
}

// buildIn is the build that the lines of a row name.
func buildIn(lines table) string { return lines[0][len(lines[0])-1] }

// checkPage returns an error if --page could not write a row that is selected.
func (o *options) checkPage() error {
	for _, r := range allRows() {
		if !o.selects(r.Name) || o.merge {
			continue
		}
		for _, server := range r.servers() {
			if server == kafka && o.kafkaLib == "" {
				return fmt.Errorf("--page needs KAFKA_LIB for the row %q", r.Name)
			}
			if o.names != nil && !slices.Contains(o.names, server) {
				return fmt.Errorf("--page needs %s in --servers for the row %q", server, r.Name)
			}
		}
	}
	if o.buildName == "" {
		return errors.New("--page needs --build, with the commit of the measured programs")
	}
	return nil
}

// buildOf is the build on which a row was measured, or empty if one of its servers has no result.
func (r *report) buildOf(row row) string {
	for _, server := range row.servers() {
		if len(r.of(row.Name, server)) == 0 {
			return ""
		}
	}
	return r.of(row.Name, lockstepd)[0].Build
}

// linesOf is a row on the page, with its build in the last column. A row whose figures are not
// those of the old record has no values until it is measured again.
func (r *report) linesOf(of row, old table) table {
	build := r.buildOf(of)
	if build == "" {
		r, build = new(report), notMeasured
	}
	lines := r.figureTable([]row{of}, of.section.servers)[1:]
	for i := range lines {
		lines[i] = append(lines[i], "")
	}
	lines[0][len(lines[0])-1] = build
	sameFigure := func(a, b []string) bool { return len(a) == len(b) && a[1] == b[1] }
	if build == notMeasured && slices.EqualFunc(lines, old, sameFigure) {
		return old
	}
	return lines
}

// pathFlag is a flag whose value means something only on the machine that ran the command.
var pathFlag = regexp.MustCompile(`(--(?:before|lockstepd?|json)[ =])('[^']*'|[^ "]+)`)

// origins says how and where each row was measured.
func (r *report) origins() (lines []string) {
	machine := r.Hardware + "; " + r.Go
	if r.Kafka != "" {
		machine += "; Apache Kafka " + r.Kafka
	}
	for _, row := range allRows() {
		if build := r.buildOf(row); build != "" {
			command := r.Commands[r.of(row.Name, lockstepd)[0].Command]
			lines = append(lines, fmt.Sprintf("%s: `%s` on %s.",
				build, pathFlag.ReplaceAllString(command, "${1}FILE"), machine))
		}
	}
	return lines
}
