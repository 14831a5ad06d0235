package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/table"
)

// replayOptions are replay's flags.
type replayOptions struct {
	source
	twice    bool
	json     bool
	all      bool
	quiet    bool
	schedule bool
	nodes    []int
	export   string
	page     string
	metrics  string
	until    untilOptions
}

func (p *program) replay(args []string) int {
	var o replayOptions
	f := p.flags("replay", "replay --seed N | FILE")
	p.sourceFlags(f, &o.source)
	f.BoolVar(&o.twice, "twice", false, "run it twice and compare the digests")
	f.BoolVar(&o.json, "json", false, "print the trace as JSON, one object per line, and the verdict as the last")
	f.BoolVar(&o.all, "all", false, "trace every append and every high watermark, too")
	f.BoolVar(&o.quiet, "quiet", false, "print only the verdict")
	f.BoolVar(&o.schedule, "schedule", false, "print the schedule and do not run it")
	f.StringVar(&o.export, "export", "", "write the trace with all messages to a file: .jsonl, .json (for Perfetto), .shiviz or .mmd (Mermaid). A bare jsonl, chrome, shiviz or mermaid prints it")
	f.StringVar(&o.metrics, "metrics", "", "write the metrics of each simulated second to this "+
		"`file`, in OpenMetrics format")
	f.Var((*nodeList)(&o.nodes), "node", "trace only these nodes, such as 1 or n1,n2")
	terminal.Accumulate(f, "node")
	o.until.flags(f)
	p.pageFlag(f, &o.page)
	if code, ended := parse(f, args); ended {
		return code
	}
	s, repro, err := p.load(f, o.source)
	if err == nil {
		err = o.until.check(f)
	}
	if err == nil {
		err = checkWritable(o.metrics)
	}
	if err != nil {
		return p.failed(err)
	}
	if f.Changed("until") {
		return p.playUntil(s, repro, &o)
	}
	if o.schedule {
		fmt.Fprint(p.out, s)
		return exitOK
	}
	if o.export != "" {
		return p.exportRun(s, repro, &o)
	}
	return p.play(s, repro, &o, nil)
}

// outcome is a replay's last line in JSON.
type outcome struct {
	Verdict    string          `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`
	FirstCause string          `json:"firstCause,omitempty"`
	Seed       uint64          `json:"seed"`
	Digest     string          `json:"digest"`
	Surprise   string          `json:"surprise,omitempty"` // how the schedule's last lines say it ended
	Repro      string          `json:"repro"`
	Link       string          `json:"link"` // to the page
	Simulated  float64         `json:"simulatedSeconds"`
	Events     uint64          `json:"events"`
	Violations []sim.Violation `json:"violations,omitempty"`
	Unchecked  []judge.Gap     `json:"unchecked"`
}

// play runs a schedule and prints its trace; an exporter, if there is one, gets all of it too.
func (p *program) play(s *sim.Schedule, repro string, o *replayOptions, export sim.Exporter) int {
	out := bufio.NewWriterSize(p.out, 64<<10)
	defer out.Flush()
	if !o.json {
		fmt.Fprintf(out, "%s\n\n", repro)
	}
	options := sim.RunOptions{Trace: tee(o.tracer(out, s, terminal.Columns(p.out)), export), Messages: export != nil}
	measured := o.measure(&options)
	r := p.run(s, options, o.twice)
	if err := measured(); err != nil {
		return p.failed(err)
	}
	end := newOutcome(r, repro, o.page)
	if o.json {
		_ = json.NewEncoder(out).Encode(end)
	} else {
		_ = out.Flush() // p.out remembers an error
		end.print(p.out, r, p.linkLine(r, o.page))
	}
	return r.Verdict().ExitCode()
}

// run runs a schedule, twice to compare the digests; a difference is a bug of the result.
func (p *program) run(s *sim.Schedule, o sim.RunOptions, twice bool) *sim.Result {
	o.Interrupted = p.interrupted
	r := sim.Run(s, o)
	if !twice || r.Verdict() == sim.Interrupted {
		return r
	}
	again := sim.Run(s, sim.RunOptions{Interrupted: p.interrupted})
	if again.Digest != r.Digest && again.Verdict() != sim.Interrupted {
		r.Bug = fmt.Sprintf("not deterministic: the second run's digest is %016x, the first one's %016x", again.Digest, r.Digest)
	}
	return r
}

func (o *replayOptions) tracer(out *bufio.Writer, s *sim.Schedule, columns int) sim.Tracer {
	if o.quiet {
		return nil
	}
	if o.json {
		t := sim.NewJSONTracer(out)
		return sim.TracerFunc(func(e *sim.Entry) {
			if o.keep(e) {
				t.Trace(e)
			}
		})
	}
	t := sim.NewTextTracer(out, s)
	t.Keep = o.keep
	if columns == 0 {
		t.Header()
		return t
	}
	// In a terminal the nodes' columns move closer, and a line that is still too long wraps.
	const clock, event, narrowest, widest = 16, 40, 6, 22
	t.Lane = min(max((columns-clock-event)/max(len(t.Nodes), 1), narrowest), widest)
	var line strings.Builder
	t.W = &line
	flush := func() {
		_, _ = out.WriteString(terminal.Fit(line.String(), columns))
		line.Reset()
	}
	t.Header()
	flush()
	return sim.TracerFunc(func(e *sim.Entry) {
		t.Trace(e)
		flush()
	})
}

func (o *replayOptions) keep(e *sim.Entry) bool {
	if len(o.nodes) > 0 && e.Node >= 0 && !slices.Contains(o.nodes, int(e.Node)) {
		return false
	}
	return o.all || sim.IsNews(e)
}

func newOutcome(r *sim.Result, repro, page string) *outcome {
	o := &outcome{
		Verdict: r.Verdict().String(), Reason: r.Reason(), Seed: r.Schedule.Seed, Digest: r.Expected().Digest, Repro: repro,
		Simulated: r.Stats.Simulated.Seconds(), Events: r.Stats.Events, Violations: r.Violations,
		Unchecked: gapsOf(r),
	}
	o.Surprise, o.Link = r.Surprise(), r.Link(page)
	if len(r.Violations) > 0 {
		o.FirstCause = r.Violations[0].FirstCause
	}
	return o
}

func (o *outcome) print(out io.Writer, r *sim.Result, linkLine string) {
	fmt.Fprintln(out)
	printVerdict(out, r)
	if r.Stack != "" {
		fmt.Fprintln(out, r.Stack)
	}
	if told := r.ToldClients(); told != "" {
		fmt.Fprintln(out, told)
	} else if r.Verdict() == sim.Passed && len(r.Lost) > 0 {
		lost := int64(0)
		for _, n := range r.Lost {
			lost += n
		}
		fmt.Fprintf(out, "%s acknowledged, %d of them lost\n", sim.Count(r.Stats.Acked, "record"), lost)
	}
	if len(r.Violations) > 0 && r.Schedule.Options.Settle == 0 &&
		strings.Contains(o.Reason, "after the heal") {
		fmt.Fprintln(out, `the cluster had no time to recover: add a line such as "settle 90s"`)
	}
	if o.Surprise != "" {
		fmt.Fprintf(out, "unexpected: %s\n", o.Surprise)
	}
	fmt.Fprintf(out, "%.3f simulated seconds, %s, digest %s\n%s%s\n",
		o.Simulated, sim.Count(o.Events, "event"), o.Digest, linkLine, o.Repro)
}

// printVerdict prints the verdict with its reason and its scope.
func printVerdict(w io.Writer, r *sim.Result) {
	if r.Verdict() == sim.Inconclusive {
		table.Paragraph(w, "", r.Verdict().String()+": "+r.Reason())
	} else if reason := r.Reason(); reason != "" {
		fmt.Fprintf(w, "%s: %s\n", r.Verdict(), reason) // one line, for grep
	} else {
		fmt.Fprintln(w, r.Verdict())
	}
	printScope(w, r)
}
