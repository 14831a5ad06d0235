package cli

import (
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/spf13/pflag"
)

// How many failed seeds the output lists. The default output fits on a screen of 24 lines.
const (
	briefFailures    = 2
	detailedFailures = 20
)

// report is how a fuzz's numbers are printed.
type report struct {
	json, details, buggify, coverage bool
	page                             string // where links point
	next                             string // the arguments of a command for more seeds, if any
}

func detailsFlag(f *pflag.FlagSet, details *bool) {
	f.BoolVar(details, "details", false,
		"print every count: faults by kind, expected losses, excuses, and what no seed reached")
}

func (r report) listedFailures() int {
	if r.details || r.json {
		return detailedFailures
	}
	return briefFailures
}

// tellFailure reports a failed seed at once. It writes to stderr, so that --json stays JSON.
func (p *program) tellFailure(r *sim.Result, how report) {
	fmt.Fprintf(p.err, "seed %d failed: %s\n", r.Schedule.Seed, r.Repro())
	if how.details || how.json {
		table.Paragraph(p.err, "    ", r.Reason())
	}
	if link := r.Link(how.page); link != "" && p.printsLinks {
		fmt.Fprintf(p.err, "    %s\n", link)
	}
}

func (p *program) printFuzz(f *sim.Fuzz, repro string, how report) {
	s := f.Summary()
	s.What = repro
	if how.json {
		p.printJSON(s)
		return
	}
	if how.details {
		s.Print(p.out)
	} else {
		s.PrintBrief(p.out)
	}
	if how.buggify {
		s.PrintBuggify(p.out)
	}
	if how.coverage {
		f.Coverage.Print(p.out)
	}
	fmt.Fprintln(p.out)
	p.printFailures(s.Failures, how)
	p.printNextCommand(s.Failures, how)
	fmt.Fprintf(p.out, "%s: %s\n", s.Verdict, repro)
}

func (p *program) printFailures(failures []sim.Record, how report) {
	listed := min(len(failures), how.listedFailures())
	for _, failure := range failures[:listed] {
		prefix, reason := fmt.Sprintf("seed %d: ", failure.Seed), failure.Reason
		if !how.details {
			reason = abridged(reason, table.Width(p.out)-len(prefix))
		}
		table.Paragraph(p.out, prefix, reason)
		printChecker(p.out, strings.Repeat(" ", len(prefix)), failure.Checker)
		if how.details {
			fmt.Fprintf(p.out, "    %s\n", failure.Repro)
		}
		if p.printsLinks && failure.Checkers == "" {
			fmt.Fprintf(p.out, "    %s\n", failure.Link(how.page))
		}
	}
	if listed < len(failures) {
		fmt.Fprintf(p.out, "and %d more; --json lists all\n", len(failures)-listed)
	}
}

// abridged cuts text to two lines of a width.
func abridged(text string, width int) string {
	const more = " ..."
	lines := table.Wrap(strings.Join(strings.Fields(text), " "), width-len(more))
	if len(lines) <= 2 {
		return strings.Join(lines, " ")
	}
	return lines[0] + " " + lines[1] + more
}

func (p *program) printNextCommand(failures []sim.Record, how report) {
	switch {
	case len(failures) > 0:
		args := strings.TrimPrefix(failures[0].Repro, "lockstep replay")
		fmt.Fprintf(p.out, "next: %s explain%s\n", invocation(), args)
	case how.next != "":
		fmt.Fprintf(p.out, "next: %s %s\n", invocation(), how.next)
	}
	if !how.details {
		fmt.Fprintln(p.out, "more: --details prints every count, --json prints them for programs")
	}
}

// invocation is how the user starts this program. After make run no lockstep is on the PATH.
func invocation() string {
	_, err := os.Stat("cmd/lockstep")
	if err == nil && strings.Contains(os.Args[0], "go-build") {
		return "go run ./cmd/lockstep"
	}
	return "lockstep"
}
