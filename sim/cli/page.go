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
		fmt.Fprintf(p.out, "in a page: %s\n", cmp.Or(r.Link(page), tooLongForLink))
	}
}

// tooLongForLink stands where a link would be.
const tooLongForLink = "open the file there, it is too long for a link"
