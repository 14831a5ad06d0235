package experiments

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/experiments/present"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

// flags are a command's.
type flags struct {
	Options
	present.Form
	name     string
	schedule bool
}

// Main runs the experiment as a command and returns the exit code: 1 if the numbers refute its
// shape.
func (e *Experiment) Main(args []string, out, errOut io.Writer, interrupted func() bool) int {
	var o flags
	o.Interrupted = interrupted
	f := pflag.NewFlagSet(e.Name, pflag.ContinueOnError)
	f.SetOutput(errOut)
	f.SortFlags = false
	f.Uint64Var(&o.Seeds, "seeds", e.seeds(), "number of seeds to run for each case")
	f.Uint64Var(&o.From, "seed-from", 1, "first seed")
	f.IntVar(&o.Workers, "workers", runtime.NumCPU(), "number of concurrent runs")
	(*electionrule.Flag)(&o.ElectionRule).AddFlags(f)
	f.BoolVar(&o.JSON, "json", false, "print the table as JSON")
	f.StringVar(&o.SVG, "svg", "", "write the picture to this `file`")
	f.BoolVar(&o.schedule, "schedule", false,
		"only print the first seed's schedules, for lockstep replay FILE")
	f.StringVar(&o.name, "case", "", "with --schedule: only the case with this `name`")
	f.Usage = func() { present.Help(out, e.Question, "--seeds 10", f) }
	err := terminal.ParseFlags(f, args)
	switch {
	case err == pflag.ErrHelp:
		return present.ExitOK
	case err == nil:
		err = o.check(f.Args())
	}
	if err == nil && o.schedule {
		err = e.printSchedules(out, &o)
	}
	if err != nil {
		fmt.Fprintf(errOut, "lockstep: %v\n", err)
		return present.ExitUsage
	}
	if o.schedule {
		return present.ExitOK
	}
	return e.play(&o, out, errOut)
}

func (e *Experiment) seeds() uint64 {
	if e.Seeds > 0 {
		return e.Seeds
	}
	return 100
}

func (o *flags) check(args []string) error {
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q: an experiment accepts only flags", args[0])
	case o.Workers < 1 || o.Seeds < 1:
		return fmt.Errorf("--seeds %d, --workers %d: both must be at least 1", o.Seeds, o.Workers)
	case o.name != "" && !o.schedule:
		return fmt.Errorf("--case %q needs --schedule: an experiment always runs all cases", o.name)
	}
	return nil
}

func (e *Experiment) printSchedules(out io.Writer, o *flags) error {
	cases := e.casesCalled(o.name)
	if len(cases) == 0 {
		var names strings.Builder
		for _, c := range e.Cases {
			names.WriteString("\n  " + c.Name)
		}
		return fmt.Errorf("--case %q: %s has no such case. Its cases are:%s",
			o.name, e.Name, &names)
	}
	for _, c := range cases {
		s := newPlan(e, &c, o.From, o.ElectionRule).Schedule
		fmt.Fprintf(out, "# %s: %s\n%s\n", e.Name, c.Name, s)
	}
	return nil
}

// casesCalled returns the case with a name, or else with that label; all cases for "".
func (e *Experiment) casesCalled(name string) []Case {
	return slices.DeleteFunc(slices.Clone(e.Cases), func(c Case) bool {
		return name != "" && name != c.Name && name != labelOf(c.Name)
	})
}

func (e *Experiment) play(o *flags, out, errOut io.Writer) int {
	return o.Form.Play(uint64(len(e.Cases))*o.Seeds, func(progress func(done uint64)) present.Answer {
		o.Progress = progress
		return e.Play(o.Options)
	}, out, errOut)
}

// ExitCode is 4 for a bug of the simulator, 1 for a broken promise or a refuted claim, and 3 if all
// runs of a case prove nothing.
func (t *Table) ExitCode() int {
	broken, empty := false, false
	for _, f := range t.Failures {
		broken = broken || f.Verdict == sim.Broken
	}
	for _, row := range t.Rows {
		empty = empty || row.Seeds == 0
	}
	switch {
	case t.Interrupted:
		return present.ExitInterrupted
	case broken:
		return present.ExitBroken
	case t.breaksPromises() || !empty && !t.Holds():
		return sim.Violated.ExitCode()
	case empty:
		return sim.Inconclusive.ExitCode()
	}
	return present.ExitOK
}
