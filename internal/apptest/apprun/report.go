package apprun

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
)

//go:embed report.html
var reportSource string

// report is what report.html shows.
type report struct {
	*appfuzz.Failure
	Command        string
	HasOutput      bool
	HasEarlyCommit bool
	Charts         []chart
	Axis           []mark
	Lines          timeline.Timeline
	Omitted        int // lines

	run *Run
}

// chart is rows over the time of the run.
type chart struct {
	Title string
	Rows  []row
}

type row struct {
	Name  string
	Marks []mark
}

// mark is a bar, or a dot if it has no width. Its position is in percent of the run.
type mark struct {
	Left, Width float64
	Class, Text string
}

// WriteHTML implements appfuzz.Reporter.
func (r *Run) WriteHTML(w io.Writer, f *appfuzz.Failure, recording *schedule.Schedule,
	merged timeline.Timeline) error {
	const mostLines = 5000
	page, err := template.New("report").Parse(reportSource)
	if err != nil {
		return err
	}
	p := &report{Failure: f, Command: r.options.App, Lines: merged.Heaviest(mostLines), run: r}
	p.Omitted, p.HasOutput = len(merged)-len(p.Lines), r.options.Outputs != nil
	p.Charts = slices.DeleteFunc([]chart{
		{"Faults", p.faultRows(recording)}, {"Instances", p.instanceRows()},
		{"Input", p.inputRows()}, {"Output", p.outputRows()},
	}, func(c chart) bool { return c.Rows == nil })
	step := time.Second
	for i := 0; r.ended.Sub(r.began) > 8*step; i++ {
		step = step * []time.Duration{4, 5, 4}[i%3] / 2 // 1, 2, 5, 10 and so on
	}
	for at := scheduler.Instant(0); at < r.ended; at = at.Add(step) {
		if at >= r.began {
			p.Axis = append(p.Axis, p.mark(at, at, "", fmt.Sprint(time.Duration(at).Seconds(), "s")))
		}
	}
	return page.Execute(w, p)
}

func (p *report) mark(from, to scheduler.Instant, class, text string) mark {
	percent := func(at scheduler.Instant) float64 {
		share := float64(at.Sub(p.run.began)) / float64(max(p.run.ended.Sub(p.run.began), 1))
		return float64(int(10_000*min(max(share, 0), 1))) / 100
	}
	return mark{percent(from), percent(to) - percent(from), class, text}
}

func (p *report) faultRows(recording *schedule.Schedule) (rows []row) {
	if recording == nil {
		return nil
	}
	add := func(name string, from, to time.Duration) {
		bar := p.mark(p.run.began.Add(from), p.run.began.Add(to), "bar fault", name)
		rows = append(rows, row{name, []mark{bar}})
	}
	for _, f := range recording.Faults {
		name := strings.TrimSpace(f.Kind.String() + " " + f.Target + " " + f.Peer)
		add(name, f.At, f.At+cmp.Or(f.Ended, f.For))
	}
	ends := map[string]time.Duration{}
	for _, in := range slices.Backward(recording.Inputs) {
		if in.Kind == schedule.ClientFault && in.Ends {
			ends[in.Label] = in.At
		} else if in.Kind == schedule.ClientFault {
			add(in.Text, in.At, cmp.Or(ends[in.Label], recording.Options.For))
		}
	}
	slices.SortStableFunc(rows, func(a, b row) int {
		return cmp.Compare(a.Marks[0].Left, b.Marks[0].Left)
	})
	return rows
}

func (p *report) instanceRows() (rows []row) {
	for _, in := range p.run.supervisor.instances {
		r := row{Name: in.name()}
		for i, now := range in.history {
			until := p.run.ended
			if i+1 < len(in.history) {
				until = in.history[i+1].at
			}
			r.Marks = append(r.Marks, p.mark(now.at, until, "bar "+now.state, now.state))
		}
		rows = append(rows, r)
	}
	return rows
}

// addDot adds a record to the row with a name.
func (p *report) addDot(rows []row, name string, at scheduler.Instant, it *item,
	fate, place string) []row {
	i := slices.IndexFunc(rows, func(r row) bool { return r.Name == name })
	if i < 0 {
		i, rows = len(rows), append(rows, row{Name: name})
	}
	dot := p.mark(at, at, "dot "+fate, fmt.Sprintf("%s in %s: %s", it.id, place, fate))
	const most = 2000 // of records without a problem
	if it == p.run.finding.item {
		dot.Class += " chosen"
	} else if (fate == "once" || fate == "committed") && len(rows[i].Marks) >= most {
		return rows
	}
	rows[i].Marks = append(rows[i].Marks, dot)
	return rows
}

func (p *report) fateOf(it *item) string {
	switch l := &p.run.ledger; {
	case it.repeated() != nil:
		return "repeated"
	case l.options.Outputs != nil && it.lacking() < 0:
		return "once"
	case l.options.Outputs == nil && it.consumedAt != 0:
		return "committed"
	case it.consumedAt != 0 || p.run.finding.symptom == "lost" && l.isMissing(it):
		return "missing"
	}
	return "waiting"
}

func sortedByName(rows []row) []row {
	slices.SortFunc(rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	return rows
}

func (p *report) inputRows() (rows []row) {
	l := &p.run.ledger
	for _, it := range l.inputs() {
		rows = p.addDot(rows, it.lane, it.writtenAt, it, p.fateOf(it), it.place())
	}
	for _, line := range p.Fate {
		isOwn := func(r row) bool { return r.Name == p.run.finding.item.lane }
		if i := slices.IndexFunc(rows, isOwn); i >= 0 && line.Kind == timeline.EarlyCommit {
			rows[i].Marks = append(rows[i].Marks, p.mark(line.T, line.T, "early", line.Text))
			p.HasEarlyCommit = true
		}
	}
	return sortedByName(rows)
}

func (p *report) outputRows() (rows []row) {
	l := &p.run.ledger
	for _, out := range l.outputs {
		for _, n := range out.ids {
			it := l.item(n)
			if it == nil {
				continue
			}
			fate := p.fateOf(it)
			if out.state != committed {
				fate = "uncommitted"
			}
			rows = p.addDot(rows, out.stream, out.at, it, fate, out.place())
		}
	}
	return sortedByName(rows)
}
