package cli

import (
	"fmt"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/table"
)

// promises prints what a run is judged by.
func (p *program) promises(args []string) int {
	f := p.flags("promises", "promises [--excuses | --checkers]")
	asJSON := f.Bool("json", false, "print the list as JSON")
	excuses := f.Bool("excuses", false, "print the allowed anomalies, which look like "+
		"violations but are not")
	checkers := f.Bool("checkers", false, "print the checkers and what each compares")
	if code, ended := parse(f, args); ended {
		return code
	}
	switch {
	case *checkers && *asJSON:
		p.printJSON(p.checkerRows())
	case *checkers:
		for _, c := range p.checkerRows() {
			p.printDefinition(c.Name+" ("+c.Promises+")", c.Compares)
		}
	case *excuses && *asJSON:
		p.printJSON(check.ExcuseRows())
	case *excuses:
		for _, x := range check.ExcuseRows() {
			p.printDefinition(x.Promise+" "+x.Name, x.Text)
		}
		fmt.Fprint(p.out, "\nExemptions, with which a checker skips a comparison:\n\n")
		for _, x := range judge.Waivers() {
			if !x.IsExcuse() {
				p.printDefinition(fmt.Sprintf("%s %v", x, x.Row().Checkers), x.Row().Text)
			}
		}
	case *asJSON:
		p.printJSON(sim.Promises())
	default:
		sim.PrintPromises(p.out)
	}
	return exitOK
}

// printDefinition prints a term, and its text indented under it.
func (p *program) printDefinition(term, text string) {
	table.Paragraph(p.out, "", term)
	table.Paragraph(p.out, "    ", text)
}

// checkerRows lists the built-in checkers, then those of the program.
func (p *program) checkerRows() []judge.Row {
	rows := judge.Rows()
	for _, c := range p.checkers {
		rows = append(rows, judge.Row{Name: c.Name, Promises: "custom", Compares: c.Compares})
	}
	return rows
}
