package cli

import (
	"fmt"

	"github.com/lockstep/lockstep/internal/base/release"
	"github.com/lockstep/lockstep/sim"
)

func (p *program) version(args []string) int {
	f := p.flags("version", "version")
	asJSON := f.Bool("json", false, "print the version as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	if *asJSON {
		p.printJSON(map[string]string{"version": release.Version(), "build": sim.Build()})
		return exitOK
	}
	fmt.Fprintf(p.out, "lockstep %s (%s)\n", release.Number, sim.Build())
	return exitOK
}
