package cli

import (
	"fmt"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/checks"
)

// promises prints what a run is judged by.
func (p *program) promises(args []string) int {
	f := p.flags("promises", "promises [--excuses | --checkers]")
	asJSON := f.Bool("json", false, "print them as JSON")
	excuses := f.Bool("excuses", false, "print what may look like a broken promise and is none")
	checkers := f.Bool("checkers", false, "print the checkers and what each compares")
	if code, ended := parse(f, args); ended {
		return code
	}
	switch {
	case *checkers && *asJSON:
		p.printJSON(p.checkerRows())
	case *checkers:
		for _, c := range p.checkerRows() {
			fmt.Fprintf(p.out, "%s (%s)\n    %s\n", c.Name, c.Promises, c.Compares)
		}
	case *excuses && *asJSON:
		p.printJSON(check.ExcuseRows())
	case *excuses:
		for _, x := range check.ExcuseRows() {
			fmt.Fprintf(p.out, "%s %s\n    %s\n", x.Promise, x.Name, x.Text)
		}
		fmt.Fprint(p.out, "\nExemptions, with which a checker skips a comparison:\n\n")
		for _, x := range checks.ExemptionRows() {
			fmt.Fprintf(p.out, "%s (%s)\n    %s\n", x.Name, x.Checkers, x.Text)
		}
	case *asJSON:
		p.printJSON(sim.Promises())
	default:
		sim.PrintPromises(p.out)
	}
	return exitOK
}

// checkerRows lists the built-in checkers, then those of the program.
func (p *program) checkerRows() []checks.Row {
	rows := checks.Rows()
	for _, c := range p.checkers {
		rows = append(rows, checks.Row{Name: c.Name, Promises: "custom", Compares: c.Compares})
	}
	return rows
}
