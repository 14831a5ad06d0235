package cli

import (
	"fmt"
	"io"

	"github.com/lockstep/lockstep/experiments"
	"github.com/lockstep/lockstep/experiments/availability"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim/table"
)

// experiment is one question. run gets its arguments and returns the exit code.
type experiment struct {
	name, doc string
	run       func(args []string, out, err io.Writer, interrupted func() bool) int
}

// allExperiments are the one with many rows, and those of one table each.
func allExperiments() []experiment {
	all := []experiment{{"availability", availability.Doc, availability.Main}}
	for _, e := range experiments.All() {
		all = append(all, experiment{e.Name, e.Question, e.Main})
	}
	return append(all, experiment{"claims", experiments.ClaimsDoc, experiments.Claims})
}

func (p *program) experiment(args []string) int {
	if len(args) > 0 && (args[0] == "--help" || args[0] == "-h") {
		p.listExperiments(p.out)
		return exitOK
	}
	if len(args) > 0 && args[0] == "mutants" {
		return p.experimentMutants(args[1:])
	}
	if len(args) > 0 {
		for _, e := range allExperiments() {
			if e.name == args[0] {
				return e.run(args[1:], p.out, p.err, p.interrupted)
			}
		}
		fmt.Fprintf(p.err, "lockstep: unknown experiment %q\n", args[0])
	}
	p.listExperiments(p.err)
	return exitUsage
}

func (p *program) listExperiments(out io.Writer) {
	terminal.Help(out, introduction("experiment")+"usage: lockstep experiment NAME; there are:", nil)
	for _, e := range allExperiments() {
		table.Paragraph(out, fmt.Sprintf("  %-22s ", e.name), e.doc)
	}
	table.Paragraph(out, fmt.Sprintf("  %-22s ", "mutants"), mutantsDoc)
	fmt.Fprintln(out, "lockstep experiment NAME --help lists an experiment's flags.")
}
