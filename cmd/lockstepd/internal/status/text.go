package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/dustin/go-humanize"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

// These limits keep the text on one screen. The JSON has everything.
const (
	mostBrokers       = 9
	mostGroups        = 5
	mostReassignments = 3
	mostOfOneKind     = 2
	mostCommands      = 4
)

const commandLabel = "  run"

// Text is the report for people. It wraps the problems to a width in columns; 0: it does not.
func (r *Report) Text(columns int) string {
	var sections []string
	if r.Cluster != "" {
		sections = []string{r.summary(), r.brokerTable(), r.reassignmentTable(), r.groupTable()}
	}
	var problems strings.Builder
	for line := range strings.Lines(r.problemList()) {
		if !strings.HasPrefix(line, commandLabel+" ") { // a command must stay whole, to be copied
			line = terminal.Fit(line, columns)
		}
		problems.WriteString(line)
	}
	sections = append(sections, problems.String())
	return strings.Join(slices.DeleteFunc(sections, func(s string) bool { return s == "" }), "\n")
}

// table aligns rows, and escapes their cells: clients choose the names of groups.
func table(rows [][]any) string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = cmp.Or(safetext.Line(fmt.Sprint(cell)), "-")
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // a strings.Builder does not fail
	return text.String()
}

// longTable has a title and at most some rows. Without rows it is empty.
func longTable(title []any, rows [][]any, most int) string {
	if len(rows) == 0 {
		return ""
	}
	text := table(append([][]any{title}, rows[:min(len(rows), most)]...))
	if more := len(rows) - most; more > 0 {
		text += fmt.Sprintf("and %d more\n", more)
	}
	return text
}

func (r *Report) summary() string {
	quorum := "unknown"
	if r.noController != nil {
		quorum = "no active controller"
	} else if q := r.Quorum; q != nil {
		var voters []string
		for _, v := range q.Voters {
			voters = append(voters, strings.TrimSuffix(fmt.Sprintf("%d (%s)", v.ID, v.State), " (up)"))
		}
		quorum = fmt.Sprintf("leader %d in epoch %d; voters %s", q.Leader, q.Epoch, some(voters, 9))
	}
	t := r.Totals
	return table([][]any{
		{"Cluster", r.Cluster},
		{"Quorum", quorum},
		{"Partitions", fmt.Sprintf("%d in %s; %d offline, %d below min ISR, %d under-replicated",
			t.Partitions, count(t.Topics, "topic"), t.Offline, t.UnderMinISR, t.UnderReplicated)},
	})
}

func (r *Report) brokerTable() string {
	var troubled, others [][]any
	for _, b := range r.Brokers {
		row := []any{b.ID, b.Rack, b.Address, b.State, b.Leaders, b.Replicas, diskCell(b.Disks)}
		if len(r.Brokers) > mostBrokers && r.troubleOf(b.ID) != "" {
			troubled = append(troubled, row)
		} else {
			others = append(others, row)
		}
	}
	title := []any{"BROKER", "RACK", "ADDRESS", "STATE", "LEADERS", "REPLICAS", "DISK"}
	return longTable(title, append(troubled, others...), mostBrokers)
}

// diskCell describes the worst of a broker's disks.
func diskCell(disks []Disk) string {
	if slices.ContainsFunc(disks, func(d Disk) bool { return d.IsOffline }) {
		return "offline"
	}
	if len(disks) == 0 {
		return ""
	}
	switch d := slices.MaxFunc(disks, func(a, b Disk) int { return a.use() - b.use() }); {
	case d.isFull():
		return "full"
	case d.Total <= 0:
		return ""
	case d.IsCordoned:
		return fmt.Sprintf("%d %% used, cordoned", d.use())
	default:
		return fmt.Sprintf("%d %% used, %s free", d.use(), size(d.Free))
	}
}

func (r *Report) reassignmentTable() string {
	var rows [][]any
	for _, m := range r.Reassignments {
		copied := fmt.Sprintf("%s of %s", size(m.Copied), size(m.Size))
		rows = append(rows, []any{m.Partition, some(m.Adding, 5), some(m.Removing, 5), copied})
	}
	return longTable([]any{"REASSIGNMENT", "ADDING", "REMOVING", "COPIED"}, rows, mostReassignments)
}

func (r *Report) groupTable() string {
	var rows [][]any
	for _, g := range r.Groups {
		lag := humanize.Comma(g.Lag)
		if g.IsPartial {
			lag = "at least " + lag
		}
		if g.Deleted > 0 {
			lag += fmt.Sprintf(" (%s deleted)", humanize.Comma(g.Deleted))
		}
		rows = append(rows, []any{g.ID, g.State, lag, g.Furthest})
	}
	return longTable([]any{"GROUP", "STATE", "LAG", "FURTHEST BEHIND"}, rows, mostGroups)
}

func (r *Report) problemList() string {
	var rows [][]any
	all, listed := map[string]int{}, map[string]int{}
	found := slices.Concat(r.Problems, r.Notes)
	for _, p := range found {
		all[p.Kind]++
	}
	for _, p := range found {
		if listed[p.Kind]++; listed[p.Kind] > mostOfOneKind {
			continue
		}
		text := p.Text
		if more := all[p.Kind] - mostOfOneKind; more > 0 && listed[p.Kind] == mostOfOneKind {
			text += fmt.Sprintf(" (and %d more like it)", more)
		}
		rows = append(rows, []any{p.Severity, text}, []any{"  cause", p.Cause})
		for _, command := range p.Commands[:min(len(p.Commands), mostCommands)] {
			rows = append(rows, []any{commandLabel, command})
		}
		if more := len(p.Commands) - mostCommands; more > 0 {
			rows = append(rows, []any{"  then", fmt.Sprintf("%d more, which --json lists", more)})
		}
		rows = append(rows, []any{"  see", p.Page})
	}
	for _, what := range r.Unchecked {
		rows = append(rows, []any{"not checked", what})
	}
	if len(r.Problems) > 0 {
		return table(rows)
	}
	if len(r.Unchecked) > 0 {
		return table(rows) + "No problem was found in the rest.\n"
	}
	return table(rows) + "The cluster is healthy.\n"
}

// count is "1 topic" or "2 topics".
func count[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return humanize.Comma(int64(n)) + " " + noun
}

// some lists the first elements, and counts the others.
func some[T any](all []T, most int) string {
	var words []string
	for _, element := range all[:min(len(all), most)] {
		words = append(words, fmt.Sprint(element))
	}
	text := strings.Join(words, ", ")
	if more := len(all) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
