package availability

import (
	"fmt"
	"io"
	"regexp"
	"runtime"

	"github.com/lockstep/lockstep/experiments/present"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

// flags are the command's.
type flags struct {
	present.Form
	seeds, from uint64
	workers     int
	rows        string
	schedule    bool
	rule        electionrule.Flag
}

// Doc is the experiment in a line.
const Doc = "Brokers shut down or lose power. How long is each client blocked, and what is lost?"

// Main runs the experiment as a command and returns the exit code.
func Main(args []string, out, errOut io.Writer, interrupted func() bool) int {
	var o flags
	f := pflag.NewFlagSet("availability", pflag.ContinueOnError)
	f.SetOutput(errOut)
	f.SortFlags = false
	f.Uint64Var(&o.seeds, "seeds", 1000, "number of seeds for each row")
	f.Uint64Var(&o.from, "seed-from", 1, "first seed")
	f.IntVar(&o.workers, "workers", runtime.NumCPU(), "number of concurrent runs")
	f.StringVar(&o.rows, "rows", "", "only the rows whose name matches this regular expression, such as ^rf3-isr2-one")
	o.rule.AddFlags(f)
	f.BoolVar(&o.JSON, "json", false, "print the report as JSON")
	f.StringVar(&o.SVG, "svg", "", "write the picture to this `file`")
	f.BoolVar(&o.schedule, "schedule", false, "print the first seed's schedule of each row, for lockstep replay FILE, and run nothing")
	f.Usage = func() { present.Help(out, Doc, "--seeds 5 --rows ^rf3-isr2-one", f) }
	switch err := terminal.ParseFlags(f, args); {
	case err == pflag.ErrHelp:
		return present.ExitOK
	case err != nil:
		fmt.Fprintf(errOut, "lockstep: %v\n", err)
		return present.ExitUsage
	}
	configs, err := o.configs(f.Args())
	if err != nil {
		fmt.Fprintf(errOut, "lockstep: %v\n", err)
		return present.ExitUsage
	}
	if o.schedule {
		for _, c := range configs {
			fmt.Fprint(out, c.Schedule(o.from))
		}
		return present.ExitOK
	}
	return o.run(configs, out, errOut, interrupted)
}

// configs are those whose name matches.
func (o *flags) configs(args []string) (configs []Config, err error) {
	if len(args) > 0 || o.workers < 1 || o.seeds < 1 {
		return nil, fmt.Errorf("availability takes flags only, and at least one seed and one worker")
	}
	match, err := regexp.Compile(o.rows)
	if err != nil {
		return nil, err
	}
	for _, c := range Configs() {
		if c.rule = string(o.rule); match.MatchString(c.Name()) {
			configs = append(configs, c)
		}
	}
	if len(configs) > 0 {
		return configs, nil
	}
	err = fmt.Errorf("no row matches %q; there are:", o.rows)
	for _, c := range Configs() {
		err = fmt.Errorf("%w\n  %s", err, c.Name())
	}
	return nil, err
}

func (o *flags) run(configs []Config, out, errOut io.Writer, interrupted func() bool) int {
	return o.Play(uint64(len(configs))*o.seeds, func(progress func(done uint64)) present.Answer {
		return Run(Options{Configs: configs, From: o.from, Seeds: o.seeds, Workers: o.workers, Interrupted: interrupted, Progress: progress})
	}, out, errOut)
}

// ExitCode is the worst run's: a bug of the harness before a violation, that before a run that proves nothing.
func (r *Report) ExitCode() int {
	if r.Interrupted {
		return present.ExitInterrupted
	}
	worst := sim.Passed
	for _, row := range r.Rows {
		for _, f := range row.Failures {
			if f.verdict == sim.Broken || worst != sim.Broken && (f.verdict == sim.Violated || worst == sim.Passed) {
				worst = f.verdict
			}
		}
	}
	return worst.ExitCode()
}
