package cli

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"

	"github.com/lockstep/lockstep/experiments"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/mutant"
	"github.com/lockstep/lockstep/sim/table"
)

// mutantsDoc is what experimentMutants does, in a line.
const mutantsDoc = "Would the experiments detect a bug? Runs each, or the named ones, with its " +
	"mutant in the core."

// seeing is an experiment that was run with its bug in the core.
type seeing struct {
	Experiment string   `json:"experiment"`
	Mutant     string   `json:"mutant"`
	Refuted    []string `json:"refuted"` // empty: the experiment is blind
}

// experimentMutants proves of each experiment that its result can be another: the core gets the bug
// that it names.
func (p *program) experimentMutants(args []string) int {
	f := p.flags("experiment mutants", "experiment mutants [NAME…]")
	seeds := f.Uint64("seeds", 4, "number of seeds to run for each case")
	asJSON := f.Bool("json", false, "print the result as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	for _, name := range f.Args() {
		if experiments.Find(name) == nil {
			return p.failed(fmt.Errorf("unknown experiment %q", name))
		}
	}
	w, err := mutant.NewWorkshop(".")
	if err != nil {
		return p.failed(err)
	}
	defer w.Close()
	bank, err := w.Bank()
	if err != nil {
		return p.failed(err)
	}
	var all []*experiments.Experiment
	for _, e := range experiments.All() {
		if f.NArg() == 0 || slices.Contains(f.Args(), e.Name) {
			all = append(all, e)
		}
	}
	return p.runSeeing(w, bank, all, *seeds, *asJSON)
}

func (p *program) runSeeing(w *mutant.Workshop, bank []*mutant.Mutant,
	all []*experiments.Experiment, seeds uint64, asJSON bool) int {
	progress := sim.NewProgress(p.err, uint64(len(all)))
	programs, results, code := map[string]string{}, []seeing{}, exitOK
	for i, e := range all {
		progress.Show(uint64(1+i), "experiments, now "+e.Name+" with "+e.Mutant)
		if programs[e.Mutant] == "" {
			chosen, err := mutant.Select(bank, []string{e.Mutant}, "")
			if err == nil {
				programs[e.Mutant], err = w.Build(p.ctx, e.Mutant, chosen...)
			}
			if err != nil {
				return p.exitCode(p.failed(err))
			}
		}
		s, err := p.see(programs[e.Mutant], e, seeds)
		if err != nil {
			return p.exitCode(p.failed(err))
		}
		if results = append(results, s); len(s.Refuted) == 0 {
			code = sim.Violated.ExitCode()
		}
	}
	progress.Clear()
	if asJSON {
		p.printJSON(results)
	} else {
		p.printSeeing(results)
	}
	return p.exitCode(code)
}

// see runs an experiment in a program that has a bug.
func (p *program) see(program string, e *experiments.Experiment, seeds uint64) (seeing, error) {
	s := seeing{Experiment: e.Name, Mutant: e.Mutant, Refuted: []string{}}
	out, err := exec.CommandContext(p.ctx, program, "experiment", e.Name, "--json", "--seeds",
		fmt.Sprint(seeds)).Output()
	var table experiments.Table
	if len(out) == 0 {
		return s, fmt.Errorf("%s with %s: %w", e.Name, e.Mutant, err)
	}
	if err := json.Unmarshal(out, &table); err != nil {
		return s, fmt.Errorf("%s with %s: %w", e.Name, e.Mutant, err)
	}
	for _, j := range table.Shape {
		if !j.Holds {
			s.Refuted = append(s.Refuted, j.Text)
		}
	}
	return s, nil
}

func (p *program) printSeeing(results []seeing) {
	for _, s := range results {
		if len(s.Refuted) == 0 {
			fmt.Fprintf(p.out, "BLIND: %s does not notice %s\n", s.Experiment, s.Mutant)
			continue
		}
		fmt.Fprintf(p.out, "%s with %s refutes:\n", s.Experiment, s.Mutant)
		for _, text := range s.Refuted {
			table.Paragraph(p.out, "    ", text)
		}
	}
}
