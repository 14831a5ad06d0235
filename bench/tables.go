package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// table is lines of cells. The first line is the header.
type table [][]string

// title is a server's name in tables.
func title(server string) string {
	if server == kafka {
		return "Apache Kafka"
	}
	return server
}

// figureTable has a line for each figure of the rows, and a column for each server. The ratio is
// that of the first server to the second.
func (r *report) figureTable(rows []row, servers []string) table {
	header := []string{"Row", "Figure"}
	for i, server := range servers {
		if header = append(header, title(server)); i == 1 {
			header = append(header, "Ratio")
		}
	}
	t := table{header}
	for _, row := range rows {
		for i, f := range row.figures {
			line := []string{"", f.name}
			if i == 0 {
				line[0] = row.Name
			}
			for i, server := range servers {
				if line = append(line, r.cell(row.Name, server, f)); i == 1 {
					line = append(line, r.ratio(row.Name, servers[0], server, f))
				}
			}
			t = append(t, line)
		}
	}
	return t
}

// cell is a median with its spread.
func (r *report) cell(row, server string, f figure) string {
	s := f.sample(r.of(row, server))
	switch {
	case r.hasFailed(row, server):
		return "failed"
	case len(s) == 0 || s[len(s)-1] == 0 && f.name == loopTime.name: // only lockstepd has a loop
		return ""
	case (f.isLimit() || f.name == crcPass.name) && server != lockstepd: // its rounds measure those
		return ""
	case f.name == compilers.name && server != kafka:
		return ""
	}
	return f.format(s.median()) + s.spread()
}

func (r *report) ratio(row, server, other string, f figure) string {
	a, b := f.sample(r.of(row, server)), f.sample(r.of(row, other))
	if len(a) == 0 || len(b) == 0 || a.median() <= 0 || b.median() <= 0 {
		return ""
	}
	return times(a.median() / b.median())
}

// goalTable has a line for each goal of the rows, and counts the outcomes.
func (r *report) goalTable(rows []row) (table, map[string]int) {
	t := table{{"Row", "Goal", "Measured", "Limit", "Outcome"}}
	outcomes := map[string]int{}
	for _, row := range rows {
		for _, g := range row.goals {
			measured, outcome := g.check(r, row.Name)
			outcomes[outcome]++
			t = append(t, []string{row.Name, g.String(), measured, g.limit(r, row.Name), outcome})
		}
	}
	return t, outcomes
}

// print writes the tables of the rows that ran, and says how much of all rows and goals they cover.
func (r *report) print(w io.Writer, servers []string) {
	rows := allRows()
	ran := slices.DeleteFunc(slices.Clone(rows), func(row row) bool {
		return !r.hasRun(row.Name, servers)
	})
	fmt.Fprintf(w, "\n%s\n", r.figureTable(ran, servers).aligned())
	if goals, _ := r.goalTable(ran); len(goals) > 1 {
		fmt.Fprintln(w, goals.aligned())
	}
	r.printCold(w, rows)
	r.printSlower(w, rows)
	_, outcomes := r.goalTable(rows)
	fmt.Fprintf(w, "%d of %d rows are complete, at scale %g. ", len(r.Complete), len(rows), r.Scale)
	fmt.Fprintf(w, "Goals: %d met, %d missed, %d not measured.\n",
		outcomes[met], outcomes[missed], outcomes[notMeasured])
}

func (t table) markdown() string {
	var b strings.Builder
	for i, line := range t {
		b.WriteString(strings.ReplaceAll("| "+strings.Join(line, " | ")+" |\n", "  ", " "))
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(line)) + "|\n")
		}
	}
	return b.String()
}

// aligned is the table for a terminal.
func (t table) aligned() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, line := range t {
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	w.Flush()
	return b.String()
}
