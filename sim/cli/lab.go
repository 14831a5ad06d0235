package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/lab"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/table"
)

const labUsage = `lab [LAB [FILE] | LINK]

Without arguments, lists the labs. With a lab's number or name, prints its task. With a file of your
code or a link of the web UI, attacks the rule. If the rule fails, the exit code is 1.
`

type labFlags struct {
	starter, hint, json bool
	seeds               uint
	out, page           string
}

// labAnswer is a student's code for a lab.
type labAnswer struct {
	lab  *lab.Lab
	code string
	task uint64
}

func (p *program) lab(args []string) int {
	var o labFlags
	f := p.flags("lab", labUsage)
	f.BoolVar(&o.starter, "starter", false, "print only the lab's starter code")
	f.BoolVar(&o.hint, "hint", false, "print only the lab's hint")
	f.UintVar(&o.seeds, "seeds", 0, "after the lab's own runs, try this many with random faults")
	f.StringVar(&o.out, "out", "", "write the shortest failing run to this `file`, as a schedule")
	f.BoolVar(&o.json, "json", false, "print the result as JSON")
	p.pageFlag(f, &o.page)
	if code, ended := parse(f, args); ended {
		return code
	}
	if f.NArg() == 0 {
		return p.listLabs(o.json)
	}
	if l := lab.Find(f.Arg(0)); l != nil && f.NArg() == 1 {
		return p.printLab(l, &o)
	}
	answer, err := readLabAnswer(f.Args())
	if err == nil {
		err = checkWritable(o.out)
	}
	if err != nil {
		return p.failed(err)
	}
	return p.attack(answer, &o)
}

func readLabAnswer(args []string) (a labAnswer, err error) {
	switch a.lab = lab.Find(args[0]); {
	case len(args) > 2:
		return a, errors.New("lab takes a lab and one file; see lockstep lab --help")
	case schedule.IsLink(args[len(args)-1]):
		s, err := schedule.ParseLink(args[len(args)-1])
		if err != nil {
			return a, err
		}
		rule, named := s.Options.Rule, a.lab
		switch a = (labAnswer{lab.Find(rule.Lab), rule.Code, uint64(rule.Task)}); {
		case a.lab == nil:
			return a, errors.New("the link has no lab's code")
		case named != nil && named != a.lab:
			return a, fmt.Errorf("the link answers lab %s, not lab %s", a.lab.ID, named.ID)
		}
		return a, nil
	case a.lab == nil:
		return a, fmt.Errorf("%q is neither a lab nor a link; lockstep lab lists the labs", args[0])
	}
	a.code, err = textfile.Read(args[1])
	return a, err
}

func (p *program) listLabs(asJSON bool) int {
	if asJSON {
		p.printJSON(lab.All())
		return exitOK
	}
	for _, l := range lab.All() {
		fmt.Fprintf(p.out, "  %-12s %s\n", l.ID, l.Title)
	}
	return exitOK
}

func (p *program) printLab(l *lab.Lab, o *labFlags) int {
	switch {
	case o.json:
		p.printJSON(l)
	case o.starter:
		fmt.Fprint(p.out, l.Starter)
	case o.hint:
		table.Paragraph(p.out, "", l.Hint)
	default:
		fmt.Fprintf(p.out, "Lab %s: %s\n\n", l.ID, l.Title)
		for paragraph := range strings.SplitSeq(l.Text, "\n\n") {
			if strings.HasPrefix(paragraph, " ") {
				fmt.Fprintln(p.out, paragraph)
			} else {
				table.Paragraph(p.out, "", strings.Join(strings.Fields(paragraph), " "))
			}
			fmt.Fprintln(p.out)
		}
		fmt.Fprintf(p.out, "%s\nlockstep lab %[2]s --starter > rule.py\nlockstep lab %[2]s rule.py\n",
			l.Starter, l.ID)
		if p.printsLinks {
			fmt.Fprintf(p.out, "web UI: %s%s\n", o.page, l.Begin(0, l.Starter).Link())
		}
	}
	return exitOK
}

// attacked is the result of an attack in JSON.
type attacked struct {
	*lab.Report
	Link string `json:"link"` // to the failing run, or else to the lab with this code
}

func (p *program) attack(answer labAnswer, o *labFlags) int {
	a := answer.lab.NewAttack(answer.code, answer.task)
	a.Seeds, a.Interrupted = int(o.seeds), p.interrupted
	status := newStatus(p.err)
	var r *lab.Report
	for r == nil || !r.Done && !p.interrupted() {
		r = a.GoOn(func() bool { return true })
		status.Progress(fmt.Sprintf("%d of %d runs", r.Runs, r.Of))
	}
	status.close()
	if !r.Done {
		fmt.Fprintf(p.err, "interrupted after %s without a failure\n", sim.Count(r.Runs, "run"))
		return exitInterrupted
	}
	text := cmp.Or(r.Schedule, answer.lab.Begin(answer.task, answer.code).Short())
	end := attacked{r, o.page + schedule.LinkOf(text)}
	if o.json {
		p.printJSON(end)
	} else {
		p.printAttack(end, answer.code, o)
	}
	if o.out != "" && r.Schedule != "" {
		if err := os.WriteFile(o.out, []byte(r.Schedule), 0o644); err != nil {
			return p.failed(err)
		}
	}
	if r.Outcome == lab.Passed || r.Outcome == lab.Measured {
		return exitOK
	}
	return sim.Violated.ExitCode()
}
