package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/table"
)

// promises prints what a run is judged by.
func (p *program) promises(args []string) int {
	f := p.flags("promises", "promises [--excuses | --checkers]")
	asJSON := f.Bool("json", false, "print the list as JSON")
	excuses := f.Bool("excuses", false, "print the excuses and exemptions: what the checkers "+
		"accept or skip, and how far")
	checkers := f.Bool("checkers", false, "print the checkers and what each compares")
	if code, ended := parse(f, args); ended {
		return code
	}
	switch {
	case *checkers && *asJSON:
		p.printJSON(p.checkerRows())
	case *checkers:
		p.printCheckers()
	case *excuses && *asJSON:
		p.printJSON(waiverRows())
	case *excuses:
		p.printWaivers()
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

func (p *program) printCheckers() {
	rows := judge.Rows()
	for i, family := range judge.Families() {
		p.printHeading(i > 0, family.Name)
		for _, id := range family.Checkers {
			c := &rows[id]
			p.printDefinition(judge.Describe(c.Name)+", for "+c.Promises, "Compares "+c.Compares+".")
		}
	}
	for i, c := range p.checkers {
		if i == 0 {
			p.printHeading(true, "Custom checkers")
		}
		p.printDefinition(c.Name+" (custom)", c.Compares)
	}
}

func (p *program) printHeading(follows bool, text string) {
	if follows {
		fmt.Fprintln(p.out)
	}
	fmt.Fprintf(p.out, "%s:\n\n", text)
}

// waiverRow is an excuse or an exemption in JSON.
type waiverRow struct {
	check.ExcuseRow
	Kind     string      `json:"kind"` // "excuse" or "exemption"
	Cause    judge.Cause `json:"cause"`
	Scope    string      `json:"scope"`
	Checkers []string    `json:"checkers"`
	Retired  bool        `json:"retired,omitempty"` // no checker uses it any more
}

// waiverRows lists every released excuse, and then the exemptions in use.
func waiverRows() (rows []waiverRow) {
	inUse := judge.Waivers()
	add := func(w judge.Waiver, kind string) {
		r := w.Row()
		row := waiverRow{
			ExcuseRow: check.ExcuseRow{Name: r.Name, Promise: r.Promise, Text: r.Text},
			Kind:      kind, Cause: w.Cause(),
			Scope: r.Scope, Checkers: []string{}, Retired: !slices.Contains(inUse, w),
		}
		for _, id := range r.Checkers {
			row.Checkers = append(row.Checkers, id.String())
		}
		rows = append(rows, row)
	}
	for w := judge.NoWaiver + 1; w < judge.NumExcuses; w++ {
		add(w, "excuse")
	}
	for _, w := range inUse {
		if !w.IsExcuse() {
			add(w, "exemption")
		}
	}
	return rows
}

func (p *program) printWaivers() {
	headings := map[string]string{
		"excuse":    "Excuses, with which a checker accepts a difference",
		"exemption": "Exemptions, with which a checker skips a comparison",
	}
	kind := ""
	for _, w := range waiverRows() {
		if w.Retired {
			continue
		}
		if w.Kind != kind {
			p.printHeading(kind != "", headings[w.Kind])
			kind = w.Kind
		}
		term := fmt.Sprintf("%s %s (%s)", w.Promise, w.Name, strings.Join(w.Checkers, " "))
		p.printDefinition(strings.TrimSpace(term), w.Text)
		if w.Scope != "" {
			table.Paragraph(p.out, "    scope: ", w.Scope)
		}
		table.Paragraph(p.out, "    cause: ", string(w.Cause))
	}
}
