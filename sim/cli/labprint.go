package cli

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/table"
)

func (p *program) printAttack(r attacked, code string, o *labFlags) {
	table.Paragraph(p.out, string(r.Outcome)+": ", r.Message)
	if len(r.Scenes) > 0 {
		fmt.Fprintln(p.out)
		t := table.NewText(p.out)
		t.Header([]string{"run", "lost records", "without service"})
		for _, s := range r.Scenes {
			_ = t.Append(s.Title, fmt.Sprint(s.Lost), fmt.Sprintf("%.1f s", s.Downtime().Seconds()))
		}
		_ = t.Render()
	}
	if r.Schedule != "" {
		fmt.Fprintln(p.out)
		table.Paragraph(p.out, "", "The run has "+sim.Count(r.Faults, "fault")+". "+r.Scene)
		for line := range strings.Lines(r.Schedule) {
			if strings.HasPrefix(line, "fault ") {
				fmt.Fprint(p.out, "  ", line)
			}
		}
	}
	if r.Call != nil {
		p.printCall(r.Call)
	}
	if lines := strings.Split(code, "\n"); r.Line > 0 && r.Line <= len(lines) {
		fmt.Fprintf(p.out, "  line %d: %s\n", r.Line, strings.TrimSpace(lines[r.Line-1]))
	}
	fmt.Fprintf(p.out, "\n%s, digest %s\n", sim.Count(r.Runs, "run"), r.Digest)
	switch {
	case r.Schedule == "":
	case o.out == "":
		fmt.Fprintln(p.out, "--out FILE saves the run for replay, explain and report")
	default:
		fmt.Fprintf(p.out, "lockstep replay %s\n", o.out)
	}
	if p.printsLinks {
		fmt.Fprintf(p.out, "web UI: %s\n", r.Link)
	}
}

func (p *program) printCall(c *run.RuleCall) {
	fmt.Fprintf(p.out, "\n%s called %s with\n", c.Host, c.Function)
	for _, a := range c.Args {
		indent := "},\n" + strings.Repeat(" ", len("  "+a.Name+" = ["))
		fmt.Fprintf(p.out, "  %s = %s\n", a.Name, strings.ReplaceAll(a.Text(), "}, ", indent))
	}
	for _, line := range c.Printed {
		fmt.Fprintf(p.out, "  printed: %s\n", line)
	}
	if c.Result != "" {
		fmt.Fprintf(p.out, "and it returned %s\n", c.Result)
	}
}
