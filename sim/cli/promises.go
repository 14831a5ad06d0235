package cli

import (
	"fmt"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/check"
)

// promises prints what a run is judged by.
func (p *program) promises(args []string) int {
	f := p.flags("promises", "promises [--excuses]")
	asJSON := f.Bool("json", false, "print them as JSON")
	excuses := f.Bool("excuses", false, "print what may look like a broken promise and is none")
	if code, ended := parse(f, args); ended {
		return code
	}
	switch {
	case *excuses && *asJSON:
		p.printJSON(check.ExcuseRows())
	case *excuses:
		for _, x := range check.ExcuseRows() {
			fmt.Fprintf(p.out, "%s %s\n    %s\n", x.Promise, x.Name, x.Text)
		}
	case *asJSON:
		p.printJSON(sim.Promises())
	default:
		sim.PrintPromises(p.out)
	}
	return exitOK
}
