package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// docs/figures.md is the record of what was measured. A run replaces the rows that it has measured
// on all their servers. Every other row keeps its figures, and the name of its build.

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

// checkedOut names the sources that build compiles. It is empty outside a git repository.
func checkedOut(ctx context.Context) string {
	out, _ := harness.Command(ctx, "git", "rev-parse", "--short=8", "HEAD").Output()
	commit := strings.TrimSpace(string(out))
	diff := harness.Command(ctx, "git", "diff", "--quiet", "HEAD", "--", ":/*.go")
	if commit != "" && diff.Run() != nil {
		return commit + "-dirty"
	}
	return commit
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

// record is the lines of the page's tables, by the name of their row.
type record map[string]table

func recordIn(page string) record {
	rows, name := record{}, ""
	for line := range strings.Lines(page) {
		if !strings.HasPrefix(line, "| ") {
			name = ""
			continue
		}
		cells := strings.Split(line, "|")
		cells = cells[1 : len(cells)-1]
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if cells[0] != "" {
			name = cells[0]
		}
		rows[name] = append(rows[name], cells)
	}
	return rows
}

// linesOf is a row on the page, with its build in the last column. A row whose figures are not
// those of the old record has no values until it is measured again.
func (r *report) linesOf(of row, old record) table {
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
	if build == notMeasured && slices.EqualFunc(lines, old[of.Name], sameFigure) {
		return old[of.Name]
	}
	return lines
}

// pathFlag is a flag whose value means something only on the machine that ran the command.
var pathFlag = regexp.MustCompile(`(--(?:before|lockstepd?|json)[ =])('[^']*'|[^ "]+)`)

// origins says how and where each build in the tables was measured. It continues the old list.
func (r *report) origins(old, tables string) string {
	machine := r.Hardware + "; " + r.Go
	if r.Kafka != "" {
		machine += "; Apache Kafka " + r.Kafka
	}
	lines := slices.Collect(strings.Lines(old))
	for _, row := range allRows() {
		if build := r.buildOf(row); build != "" {
			command := r.Commands[r.of(row.Name, lockstepd)[0].Command]
			line := fmt.Sprintf("- %s: `%s` on %s.\n",
				build, pathFlag.ReplaceAllString(command, "${1}FILE"), machine)
			if !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool {
		build, _, _ := strings.Cut(strings.TrimPrefix(line, "- "), ": ")
		return !strings.Contains(tables, "| "+build+" |\n")
	}), "")
}
