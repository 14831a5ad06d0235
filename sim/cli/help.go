package cli

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim/table"
)

func (p *program) help(args []string) int {
	f := p.flags("help", "help [all | COMMAND]")
	asJSON := f.Bool("json", false, "print all commands as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	switch {
	case *asJSON:
		p.helpAsJSON()
	case findVerb(f.Arg(0)) != nil:
		return p.command([]string{f.Arg(0), "--help"})
	default:
		p.listCommands(f.Arg(0) == "all")
	}
	return exitOK
}

func (p *program) listCommands(all bool) {
	fmt.Fprintln(p.out, "lockstep runs a deterministic simulation of a Kafka cluster from a seed.")
	for _, g := range verbGroups() {
		if !all {
			g.verbs = g.verbs[:g.onFirstScreen]
		}
		if len(g.verbs) > 0 {
			fmt.Fprintf(p.out, "\n%s:\n", g.title)
		}
		for _, v := range g.verbs {
			table.Paragraph(p.out, fmt.Sprintf("  %-26s ", v.name+" "+v.args), v.doc)
		}
	}
	fmt.Fprintln(p.out)
	if all {
		table.Paragraph(p.out, "", "Exit codes: 0 passed, 1 violation, 2 usage, 3 inconclusive, "+
			"4 nondeterminism or a bug of the harness, 130 interrupted.")
	} else {
		fmt.Fprintf(p.out, "lockstep help all lists all %d commands.\n", len(verbs()))
	}
	fmt.Fprintln(p.out, "lockstep COMMAND --help prints an example and the command's flags.")
}

func (p *program) helpAsJSON() {
	type command struct {
		Name string `json:"name"`
		Args string `json:"args,omitempty"`
		Doc  string `json:"doc"`
	}
	var all []command
	for _, v := range verbs() {
		all = append(all, command{v.name, v.args, v.doc})
	}
	p.printJSON(all)
}

// introduction is the sentence and the examples with which the help of a command begins.
func introduction(name string) string {
	if name == "experiment mutants" {
		return terminal.Introduction(mutantsDoc, "lockstep experiment mutants cap")
	}
	v := findVerb(name)
	return terminal.Introduction(strings.ToUpper(v.doc[:1])+v.doc[1:]+".", v.examples)
}
