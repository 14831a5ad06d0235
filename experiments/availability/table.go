package availability

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"
)

// Print writes the report for people: what was measured, the errors, and what that says of the article.
func (r *Report) Print(w io.Writer) {
	table.Paragraph(w, "", "Outages are in seconds: median / 95th percentile / maximum over the "+
		"seeds. Lost are acknowledged records per seed: mean (maximum). "+
		"An outage is the sum of all pauses longer than 0.1 s; that of new records is the time in "+
		"which the consumer read none.")
	r.printMeasures(w)
	table.Paragraph(w, "", leftOut)
	fmt.Fprintln(w, "\nErrors seen by clients, per seed:")
	r.printErrors(w)
	fmt.Fprintln(w, "\nCommon claims, and what was measured:")
	for _, f := range r.Findings {
		fmt.Fprintln(w)
		table.Paragraph(w, "  ", f.heading())
		table.Paragraph(w, "    ", f.Text)
	}
	r.printFailures(w)
	fmt.Fprintln(w)
	table.Paragraph(w, "", r.summary())
	table.Paragraph(w, "", electionrule.Describe(r.ElectionRule))
}

// printMeasures writes a table for each kind of failure.
func (r *Report) printMeasures(w io.Writer) {
	for _, rows := range r.byFailure() {
		fmt.Fprintf(w, "\nBrokers: %s\n", rows[0].Trouble)
		t := newTable(w, "configuration", "client", "outage", "lost", "seeds with a loss")
		for _, row := range rows {
			title := row.Title
			for _, p := range row.Producers {
				_ = t.Append(title, "acks="+p.Acks, p.Unavailable.String(), p.lost(),
					p.lossShare(row.Seeds))
				title = ""
			}
			_ = t.Append("", "consumer", row.Unavailable.String(), "", "")
			_ = t.Append("", "new records", row.News.String(), "", "")
		}
		_ = t.Render()
	}
	fmt.Fprintln(w)
}

// byFailure groups consecutive rows in which the same happens to the brokers.
func (r *Report) byFailure() (groups [][]*Row) {
	for i, row := range r.Rows {
		if i == 0 || row.Trouble != r.Rows[i-1].Trouble {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], row)
	}
	return groups
}

func (r *Report) printErrors(w io.Writer) {
	t := newTable(w, "brokers", "configuration", "client", "errors")
	for _, row := range r.Rows {
		add := func(client string, errors map[string]float64) {
			if len(errors) > 0 {
				_ = t.Append([]string{row.Trouble, row.Title, client, describeErrors(errors)})
			}
		}
		for _, p := range row.Producers {
			add("acks="+p.Acks, p.Errors)
		}
		add("consumer", row.Errors)
	}
	_ = t.Render()
}

// describeErrors names the kinds, the most frequent first.
func describeErrors(errors map[string]float64) string {
	kinds := slices.Sorted(maps.Keys(errors))
	slices.SortStableFunc(kinds, func(a, b string) int { return cmp.Compare(errors[b], errors[a]) })
	for i, kind := range kinds {
		kinds[i] = kind + " " + number(errors[kind])
	}
	return strings.Join(kinds, ", ")
}

func (r *Report) printFailures(w io.Writer) {
	for _, row := range r.Rows {
		for i, f := range row.Failures {
			if i == 3 {
				fmt.Fprintf(w, "  and %s of %s\n", sim.Count(len(row.Failures)-i, "more seed"), row.Name)
				break
			}
			fmt.Fprintln(w)
			table.Paragraph(w, "not counted: ",
				fmt.Sprintf("seed %d of %s: %s", f.Seed, row.Name, f.Reason))
			fmt.Fprintf(w, "    lockstep experiment availability --rows '^%s$' \\\n"+
				"      --seed-from %d --schedule > seed.txt; lockstep replay seed.txt\n",
				row.Name, f.Seed)
		}
	}
}

func (r *Report) summary() string {
	simulated := 0.0
	for _, row := range r.Rows {
		simulated += row.Simulated
	}
	text := fmt.Sprintf("%s, seeds %d to %d: %.1f simulated hours in %s", sim.Count(len(r.Rows), "configuration"), r.From, r.From+r.Seeds-1, simulated/3600,
		(time.Duration(r.WallSeconds) * time.Second).String())
	if r.Interrupted {
		text += "; interrupted, the numbers are of the seeds that were run"
	}
	return text
}

// String is the spread in seconds: median, 95th percentile and most.
func (s Spread) String() string {
	return fmt.Sprintf("%.2f/%.2f/%.2f", s.Median, s.P95, s.Max)
}

func (p *Producer) lost() string {
	if p.SeedsWithLoss == 0 {
		return "0"
	}
	return fmt.Sprintf("%s (%d)", number(p.LostMean), p.LostMax)
}

// lossShare is how many of the seeds lost something; if none did, what the probability is below at 95 %.
func (p *Producer) lossShare(seeds uint64) string {
	if p.SeedsWithLoss == 0 {
		return fmt.Sprintf("none: < %s %%", number(100*p.LossBound))
	}
	return fmt.Sprintf("%s %%", number(100*float64(p.SeedsWithLoss)/float64(seeds)))
}

func number(x float64) string { return measure.Number(x) }

func newTable(w io.Writer, header ...string) *tablewriter.Table {
	return sim.NewTable(w,
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAlignment(tw.AlignLeft),
		tablewriter.WithRowAlignment(tw.AlignLeft),
		tablewriter.WithHeader(header),
	)
}
