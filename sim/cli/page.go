package cli

import (
	"cmp"
	"fmt"

	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

// pageFlag adds --page and --links to a command that has links to the web UI. A link holds a whole
// schedule and fills many lines, so text output has it only on request. JSON always has it.
func (p *program) pageFlag(f *pflag.FlagSet, page *string) {
	*page = "lockstep.html"
	f.BoolVar(&p.printsLinks, "links", false, "print links that open the runs in the web UI")
	f.Func("page", "the `address` of your web UI, which begins each link; implies --links "+
		"(default "+*page+")", func(address string) error {
		*page, p.printsLinks = address, true
		return nil
	})
}

// printLink prints how to see a run in the web UI.
func (p *program) printLink(r *sim.Result, page string) {
	if v := r.Verdict(); v != sim.Interrupted && v != sim.Broken {
		fmt.Fprint(p.out, p.linkLine(r, page))
	}
}

func (p *program) linkLine(r *sim.Result, page string) string {
	link := r.Link(page)
	if link != "" && !p.printsLinks {
		link = "--links prints a link to this run"
	}
	return "web UI: " + cmp.Or(link, withoutLink(r)) + "\n"
}

// withoutLink stands in the place of a link that the run cannot have.
func withoutLink(r *sim.Result) string {
	if len(r.Schedule.Checkers) > 0 {
		return "use the report command; a link cannot carry custom checkers"
	}
	return "open the schedule's file in it; the schedule is too long for a link"
}
