package experiments

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/experiments/present"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/words"
	"github.com/spf13/pflag"
)

// opinion is a common claim, and what shows how far it is so: runs, or a command where no run can.
type opinion struct {
	claim   string
	cells   []cellName               // the first one is above 0 in the run that is linked
	parts   func(n []float64) []bool // of the claim, and which are so; nil: it is wrong
	because string                   // with the cells in their order
	command string
}

// cellName names a number of an experiment.
type cellName struct{ experiment, name, column string }

// verdict is how much of the claim holds, and why.
func (o *opinion) verdict(measured map[string]*Table) string {
	var numbers []float64
	var texts []any
	for _, c := range o.cells {
		cell := measured[c.experiment].cell(c.name, c.column)
		numbers, texts = append(numbers, cell.Value), append(texts, cell)
	}
	held, of := 0, 1
	if o.parts != nil {
		parts := o.parts(numbers)
		for _, holds := range parts {
			if holds {
				held++
			}
		}
		of = len(parts)
	}
	word := "Partly right"
	switch held {
	case 0:
		word = "Wrong"
	case of:
		word = "Right"
	}
	return "**" + word + ".** " + fmt.Sprintf(o.because, texts...)
}

// ClaimsDoc is what Claims does, in a line.
const ClaimsDoc = "Which common claims about Kafka are true? Prints docs/CLAIMS.md."

// Claims judges all opinions as a command, and returns the exit code.
func Claims(args []string, out, errOut io.Writer, interrupted func() bool) int {
	o, seeds := Options{From: 1, Interrupted: interrupted}, uint64(0)
	f := pflag.NewFlagSet("claims", pflag.ContinueOnError)
	f.SetOutput(errOut)
	f.Uint64Var(&seeds, "seeds", 50, "maximum number of seeds for each case")
	f.IntVar(&o.Workers, "workers", runtime.NumCPU(), "number of concurrent runs")
	f.Usage = func() { present.Help(out, ClaimsDoc, "--seeds 5", f) }
	switch err := terminal.ParseFlags(f, args); {
	case err == pflag.ErrHelp:
		return present.ExitOK
	case err != nil:
		fmt.Fprintf(errOut, "lockstep: %v\n", err)
		return present.ExitUsage
	case f.NArg() > 0 || seeds < 1 || o.Workers < 1:
		fmt.Fprintln(errOut,
			"lockstep: claims accepts only flags; --seeds and --workers must be at least 1")
		return present.ExitUsage
	}
	measured := map[string]*Table{}
	names := judged()
	for i, name := range names {
		e := Find(name)
		o.Seeds = min(seeds, e.seeds())
		progress := sim.NewProgress(errOut, uint64(len(e.Cases))*o.Seeds)
		what := fmt.Sprintf("runs of %s, %d of %s", name, 1+i, sim.Count(len(names), "experiment"))
		o.Progress = func(done uint64) { progress.Show(done, what) }
		measured[name] = e.Play(o)
		progress.Clear()
		if o.isInterrupted() {
			return present.ExitInterrupted
		}
		if !measured[name].Holds() {
			measured[name].Print(errOut)
			return sim.Violated.ExitCode()
		}
	}
	writeClaims(out, measured, seeds)
	return present.ExitOK
}

// judged are the experiments that the opinions need.
func judged() (names []string) {
	for _, o := range opinions() {
		for _, c := range o.cells {
			if !slices.Contains(names, c.experiment) {
				names = append(names, c.experiment)
			}
		}
	}
	return names
}

const claimsHead = `# Common claims about Kafka

Runs of the production core in the simulator check each claim, with up to %d seeds per case.
Brackets are 95 %% confidence intervals. ` + "`lockstep replay 'LINK'`" + ` replays one run that shows the
result, and the web UI (` + "`make play`" + `) opens the same link. The [experiments](experiments.md) have more.
If all N runs show 0, another result may still occur with a probability of up to 3/N.

` + "`lockstep experiment claims >docs/CLAIMS.md`" + ` generated this file on build %s.
`

// writeClaims writes the page.
func writeClaims(w io.Writer, measured map[string]*Table, seeds uint64) {
	fmt.Fprintf(w, claimsHead, seeds, sim.Build())
	for i, o := range opinions() {
		fmt.Fprintf(w, "\n## %d. %s\n\n", 1+i, strings.TrimSuffix(o.claim, "."))
		fmt.Fprintln(w, words.Wrap(o.verdict(measured), 100, ""))
		if o.command != "" {
			fmt.Fprintf(w, "\n    %s\n", strings.ReplaceAll(o.command, "\n", "\n    "))
			continue
		}
		shown := o.cells[0]
		fmt.Fprintf(w, "\n`lockstep experiment %s`, and one of its runs:\n\n    lockstep replay '%s'\n",
			shown.experiment, measured[shown.experiment].link(shown))
	}
}

// link is the first run of a case that shows something in a column.
func (t *Table) link(x cellName) string {
	e := t.experiment
	for i, row := range t.Rows {
		if row.Case != x.name {
			continue
		}
		for column, c := range e.Columns {
			for seed, value := range row.values[column] {
				if c.Name == x.column && row.played[seed] && value > 0 {
					return newPlan(e, &e.Cases[i], t.From+uint64(seed), t.ElectionRule).Link()
				}
			}
		}
	}
	panic(fmt.Sprintf("experiments: no run of %s, %s shows %s", x.experiment, x.name, x.column))
}
