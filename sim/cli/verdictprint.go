package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/verdict"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"
)

// printTroubles prints what each trouble costs.
func printTroubles(w io.Writer, r *verdict.Report) {
	table.Paragraph(w, "", modelSentence(r.Model))
	table.Paragraph(w, "", r.Summary)
	fmt.Fprintln(w)
	clients := newLeftTable(w, "when", "no writes for", "no reads for", "acknowledged records lost")
	coordinators := newLeftTable(w, "when", "no commits for", "commits lost")
	hasCoordinators := false
	for _, row := range r.Rows {
		switch {
		case row.Runs == 0:
			_ = clients.Append(row.Title, "not run", "", "")
		case row.Reads == nil:
			_ = coordinators.Append(row.Title, row.Writes.Text, row.Loss.Text)
			hasCoordinators = true
		default:
			_ = clients.Append(row.Title, row.Writes.Text, row.Reads.Text, row.Loss.Text)
		}
	}
	_ = clients.Render()
	if hasCoordinators {
		fmt.Fprintln(w)
		_ = coordinators.Render()
	}
	fmt.Fprintf(w, "The failed node leads the clients' partition, and returns after %.0f s.\n",
		r.AwaySeconds)
	if r.Latency != nil {
		table.Paragraph(w, "", r.Latency.Text)
	}
	table.Paragraph(w, "", electionrule.Describe(r.ElectionRule))
	if r.OtherTiming != nil {
		table.Paragraph(w, "", r.OtherTiming.Summary)
		printElections(w, *r.OtherTiming.Elections)
	}
}

// modelSentence names the broker that a verdict is about, because a file may be for either.
func modelSentence(model string) string {
	if model == electionrule.Lockstepd {
		return "Model: lockstepd, with its defaults. For Apache Kafka, pass --model kafka."
	}
	return "Model: Apache Kafka, with its defaults. For Lockstep, pass --model lockstepd."
}

// printElections prints when there is a new leader, with both timings side by side.
func printElections(w io.Writer, elections []verdict.Election) {
	if len(elections) == 0 {
		return
	}
	fmt.Fprintln(w)
	t := newLeftTable(w, "when", "new leader, Kafka's timing", "new leader, lockstepd's timing")
	for _, e := range elections {
		_ = t.Append(e.Trouble.Title(), e.Kafka.Text, e.Lockstepd.Text)
	}
	_ = t.Render()
}

// printRest prints what would help, the links, and what the runs know of the configuration.
func printRest(w io.Writer, r *verdict.Report, page string, withLinks bool) {
	if r.Advice != nil {
		printAdvice(w, r.Advice)
	}
	if withLinks {
		printLinks(w, r, page)
	} else {
		fmt.Fprintln(w, "\nWith --links, each row has a command that replays one of its runs.")
	}
	printSettings(w, r)
}

func newLeftTable(w io.Writer, header ...string) *tablewriter.Table {
	return sim.NewTable(w, tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft),
		tablewriter.WithHeader(header))
}

// printAdvice prints what would help most, and what else was tried.
func printAdvice(w io.Writer, a *verdict.Advice) {
	if len(a.Steps) == 0 {
		fmt.Fprintln(w, "\nNone of the settings that were tried would help.")
	}
	for i, s := range a.Steps {
		began := "After that"
		switch {
		case s.ForAll:
			began = "Against the loss of all power"
		case i == 0:
			began = "What would help most"
		}
		fmt.Fprintln(w)
		table.Paragraph(w, "", fmt.Sprintf("%s: %s=%s %s", began, s.Key, s.Value, s.Where))
		printEffects(w, &s)
	}
	fmt.Fprintln(w)
	t := newLeftTable(w, "tried, each alone", "seconds of writes lost", "seconds down")
	add := func(name string, c verdict.Cost) {
		_ = t.Append(name, measure.Number(c.Lost), measure.Number(c.Down))
	}
	add("current settings", a.AsIs)
	for _, s := range a.Tried {
		add(s.Key+"="+s.Value, s.Cost)
	}
	_ = t.Render()
	fmt.Fprintln(w, "Means per run, summed over all failures except the loss of all power.")
}

// printEffects prints what a step changes. Writes and reads that change alike have one line.
func printEffects(w io.Writer, s *verdict.Step) {
	for i := 0; i < len(s.Effects); i++ {
		e, what := s.Effects[i], s.Effects[i].What
		if i+1 < len(s.Effects) {
			next := s.Effects[i+1]
			if next.Trouble == e.Trouble && next.Before == e.Before && next.After == e.After {
				what += " and " + next.What
				i++
			}
		}
		verb := map[bool]string{true: "", false: "no "}[what == "lost"]
		table.Paragraph(w, "  when ", fmt.Sprintf("%s, %s%s: %s, instead of %s",
			e.Trouble.Title(), verb, what, e.After, e.Before))
	}
	if s.Latency != "" {
		table.Paragraph(w, "  ", s.Latency)
	}
}

// printLinks prints the command that shows each number happen. page is where a page is
// that opens them, too.
func printLinks(w io.Writer, r *verdict.Report, page string) {
	fmt.Fprintln(w, "\nReplay these runs:")
	show := func(title, what, link string) {
		fmt.Fprintf(w, "  %s: %s\n    lockstep replay %s\n", title, what, page+link)
	}
	for _, row := range r.Rows {
		switch {
		case row.Runs == 0:
		case row.Loss.Link == "" || row.Loss.Link == row.Writes.Link:
			show(row.Title, "a usual run", row.Writes.Link)
		default:
			show(row.Title, "a usual run", row.Writes.Link)
			show(row.Title, "the run that lost most", row.Loss.Link)
		}
	}
	for _, f := range r.Failures {
		show(f.Trouble.Title(), "not counted, "+f.Reason, f.Link)
	}
}

// printSettings says what the runs know of the configuration, and what they do not.
func printSettings(w io.Writer, r *verdict.Report) {
	var read, given, assumed, defaults []string
	for _, input := range r.Inputs {
		read = append(read, input.Name+" as "+input.As)
	}
	for _, u := range r.Used {
		switch u.From {
		case "default":
			defaults = append(defaults, u.Key+"="+u.Value)
		case verdict.Assumed:
			assumed = append(assumed, u.Key+"="+u.Value)
		default:
			given = append(given, fmt.Sprintf("%s=%s (%s)", u.Key, u.Value, u.From))
		}
	}
	for _, line := range []struct {
		label string
		items []string
	}{
		{"Read", read}, {"Modelled", given}, {"Assumed", assumed}, {"By default", defaults},
		{"Not modelled", r.Idle},
	} {
		if len(line.items) > 0 {
			fmt.Fprintln(w)
			table.Paragraph(w, line.label+": ", strings.Join(line.items, ", "))
		}
	}
	for _, n := range r.Notes {
		table.Paragraph(w, "note: ", n)
	}
}
