package cli

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
)

// clientKindRow is one of serve.ClientKinds in JSON, with the keys of a schedule's kind.
type clientKindRow struct {
	Name        string `json:"name"`
	Does        string `json:"does"`
	Target      string `json:"target"`
	ClientsOnly bool   `json:"clientsOnly"` // schedules do not take it
}

// faults prints what a schedule can do to a cluster.
func (p *program) faults(args []string) int {
	f := p.flags("faults", "faults [--json]")
	asJSON := f.Bool("json", false, "print the faults as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	if *asJSON {
		rows := make([]any, 0, len(sim.Kinds()))
		for _, k := range sim.Kinds() {
			rows = append(rows, k.Row())
		}
		for _, k := range serve.ClientKinds {
			rows = append(rows, clientKindRow{k[0], k[1], "an application's client", true})
		}
		p.printJSON(rows)
		return exitOK
	}
	fmt.Fprintf(p.out, "A fault is one line of a schedule, for example:\n    fault "+
		"label=kill/0 kind=kill at=1s for=2s target=n1\n\n")
	for _, k := range sim.Kinds() {
		row := k.Row()
		p.printDefinition(fmt.Sprintf("%s (%s)", k, row.On), row.Does)
		if row.Size != "" {
			prefix := "    size: "
			for meaning := range strings.SplitSeq(row.Size, "; ") {
				table.Paragraph(p.out, prefix, meaning)
				prefix = strings.Repeat(" ", len(prefix))
			}
		}
	}
	fmt.Fprintln(p.out)
	table.Paragraph(p.out, "", "These faults are for applications' clients, with lockstep ctl, "+
		"lockstep test and kafkatest. Schedules do not take them.")
	fmt.Fprintln(p.out)
	for _, k := range serve.ClientKinds {
		p.printDefinition(k[0], k[1])
	}
	return exitOK
}
