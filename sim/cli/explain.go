package cli

import (
	"fmt"

	"github.com/lockstep/lockstep/internal/apptest/timeline"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
)

// explained is explain's answer in JSON.
type explained struct {
	Verdict   string         `json:"verdict"`
	Reason    string         `json:"reason"`
	Violation *sim.Violation `json:"violation,omitempty"`
	Causes    []sim.Cause    `json:"causes"`
	Left      int            `json:"left"`
	Odds      []sim.Odds     `json:"odds,omitempty"`
	Repro     string         `json:"repro"`
	Link      string         `json:"link"` // to the page

	Harms map[string][]string `json:"harms,omitempty"` // behind the waivers used, by waiver

	Timeline timeline.Timeline `json:"timeline,omitempty"` // of a recording's real clients
	// TestFailure is what the recording says of its test. Verdict is only about the cluster.
	TestFailure string `json:"testFailure,omitempty"`
	Warning     string `json:"warning,omitempty"` // the replay differs from the recorded run
}

func (p *program) explain(args []string) int {
	var from source
	o := sim.BlameOptions{Interrupted: p.interrupted}
	f := p.flags("explain", "explain FILE | --seed N")
	p.sourceFlags(f, &from)
	f.IntVar(&o.Points, "points", 11, "number of moments at which to measure how likely the violation is; 0: none")
	f.IntVar(&o.Runs, "runs", 20, "number of runs per moment")
	var page string
	p.pageFlag(f, &page)
	asJSON := f.Bool("json", false, "print the explanation as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	s, repro, err := p.load(f, from)
	if err != nil {
		return p.failed(err)
	}
	x := sim.Explain(s, p.interrupted)
	lines := p.timeline(s)
	if !*asJSON {
		p.printExplanation(x, lines)
	}
	row := p.odds(s, x, o)
	if *asJSON {
		p.printExplained(x, lines, row, repro, page)
		return p.exitCode(x.Result.Verdict().ExitCode())
	}
	if len(row) > 0 {
		fmt.Fprintln(p.out, "\nchance of the violation, if the run continues with other "+
			"seeds from:")
		sim.PrintOdds(p.out, row)
	}
	if len(x.Result.Violations) > 0 {
		fmt.Fprintf(p.out, "the nodes' state there: %s --quiet --until violation\n", repro)
	}
	p.printLink(x.Result, page)
	return p.exitCode(x.Result.Verdict().ExitCode())
}

// timeline is nil unless real clients took part in the run.
func (p *program) timeline(s *sim.Schedule) timeline.Timeline {
	if !s.Options.Live.On() || len(s.Inputs) == 0 {
		return nil
	}
	lines, err := timeline.Of(s, p.interrupted)
	if err != nil {
		fmt.Fprintf(p.err, "lockstep: there is no timeline of the clients: %v\n", err)
	}
	return lines
}

// printExplanation prints the brokers' own events only if there is a violation or no timeline.
func (p *program) printExplanation(x *sim.Explanation, lines timeline.Timeline) {
	if len(lines) > 0 {
		lines.Print(p.out)
		fmt.Fprintln(p.out)
	}
	if len(lines) == 0 || len(x.Result.Violations) > 0 {
		x.Print(p.out)
	} else {
		table.Paragraph(p.out, "", x.Verdict())
	}
	if warning := replayWarning(x.Result); warning != "" {
		table.Paragraph(p.out, "warning: ", warning)
	}
	if failure := x.Result.Schedule.Expected.TestFailure; failure != "" {
		table.Paragraph(p.out, "the test failed: ", safetext.Line(failure))
	}
}

// replayWarning is empty unless the replay of a recording is known to differ from the recorded run.
func replayWarning(r *sim.Result) string {
	if !r.Schedule.Options.Live.On() || r.Interrupted || r.Surprise() == "" {
		return ""
	}
	return "the replay differs from the recorded run, so the clients may have got other " +
		"responses: " + r.Surprise()
}

func (p *program) odds(s *sim.Schedule, x *sim.Explanation, o sim.BlameOptions) []sim.Odds {
	if len(x.Result.Violations) == 0 || o.Points == 0 {
		return nil
	}
	progress := sim.NewProgress(p.err, uint64(o.Points*o.Runs))
	o.Progress = func(done, _ int) { progress.Show(uint64(done), "runs with other random seeds") }
	row := sim.Blame(s, o)
	progress.Clear()
	return row
}

func (p *program) printExplained(x *sim.Explanation, lines timeline.Timeline, row []sim.Odds,
	repro, page string) {
	out := explained{Verdict: x.Result.Verdict().String(), Reason: x.Verdict(), Causes: x.Causes, Left: x.Left, Odds: row, Repro: repro, Link: x.Result.Link(page)}
	out.Timeline, out.Warning = lines, replayWarning(x.Result)
	out.TestFailure = x.Result.Schedule.Expected.TestFailure
	out.Harms = map[string][]string{}
	for _, g := range x.Result.Unchecked {
		if len(g.Harms) > 0 {
			out.Harms[g.Waiver] = g.Harms
		}
	}
	if len(x.Result.Violations) > 0 {
		out.Violation = &x.Result.Violations[0]
	}
	p.printJSON(out)
}
