package cli

import (
	"cmp"
	"fmt"

	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

// pageFlag is --page of all commands that print links to the page.
func pageFlag(f *pflag.FlagSet, page *string) {
	f.StringVar(page, "page", "lockstep.html", "where your page is, for links to it")
}

// printLink prints how to see a run in a page.
func (p *program) printLink(r *sim.Result, page string) {
	if v := r.Verdict(); v != sim.Interrupted && v != sim.Broken {
		fmt.Fprintf(p.out, "in a page: %s\n", cmp.Or(r.Link(page), withoutLink(r)))
	}
}

// withoutLink stands in the place of a link that the run cannot have.
func withoutLink(r *sim.Result) string {
	if len(r.Schedule.Checkers) > 0 {
		return "use the report command; a link cannot carry custom checkers"
	}
	return "open the file there, it is too long for a link"
}
