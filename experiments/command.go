package experiments

import (
	"fmt"
	"io"
	"runtime"
	"slices"

	"github.com/lockstep/lockstep/experiments/present"
	"github.com/lockstep/lockstep/internal/electionrule"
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
	f.Uint64Var(&o.Seeds, "seeds", e.seeds(), "how many seeds to run of each case")
	f.Uint64Var(&o.From, "seed-from", 1, "the first of them")
	f.IntVar(&o.Workers, "workers", runtime.NumCPU(), "how many runs at once")
	f.Var((*electionrule.Flag)(&o.ElectionRule), "election-rule", electionrule.Usage)
	f.BoolVar(&o.JSON, "json", false, "print the table as JSON")
	f.StringVar(&o.SVG, "svg", "", "draw the picture into this file")
	f.BoolVar(&o.schedule, "schedule", false,
		"print the first seed's schedules, for lockstep replay FILE, and run nothing")
	f.StringVar(&o.name, "case", "", "with --schedule: only of this case")
	f.Usage = func() {
		fmt.Fprintf(errOut, "usage: lockstep experiment %s [--seeds N]\n%s\n%s", e.Name, e.Question,
			f.FlagUsages())
	}
	err := f.Parse(args)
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
	case len(args) > 0 || o.Workers < 1 || o.Seeds < 1:
		return fmt.Errorf("an experiment takes flags only, and at least one seed and one worker")
	case o.name != "" && !o.schedule:
		return fmt.Errorf("--case is for --schedule; an experiment compares all of its cases")
	}
	return nil
}

func (e *Experiment) printSchedules(out io.Writer, o *flags) error {
	if o.name != "" && !slices.ContainsFunc(e.Cases, func(c Case) bool {
		return c.Name == o.name
	}) {
		return fmt.Errorf("%s has no case %q", e.Name, o.name)
	}
	for i := range e.Cases {
		if c := &e.Cases[i]; o.name == "" || c.Name == o.name {
			fmt.Fprintf(out, "# %s: %s\n%s\n", e.Name, c.Name, newPlan(e, c, o.From, o.ElectionRule).Schedule)
		}
	}
	return nil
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
