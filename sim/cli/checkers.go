package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/run"
	schedules "github.com/lockstep/lockstep/sim/schedule"
	"github.com/spf13/pflag"
)

// checkersFlag adds --checkers. A program without custom checkers hides the flag, but accepts it:
// a command that was copied from another program then gets an error that names the checker.
func (p *program) checkersFlag(f *pflag.FlagSet, names *string) {
	f.StringVar(names, "checkers", p.checkerNames(),
		"comma-separated list of custom checkers to run")
	terminal.JoinWithCommas(f, "checkers")
	f.Lookup("checkers").Hidden = len(p.checkers) == 0
}

func (p *program) checkerNames() string {
	var names []string
	for _, c := range p.checkers {
		names = append(names, c.Name)
	}
	return strings.Join(names, ",")
}

// validateOwnCheckers rejects the arguments of Main that no schedule could run.
func (p *program) validateOwnCheckers() error {
	s := sim.WithCheckers(&sim.Schedule{}, p.checkers...)
	if len(s.Checkers) < len(p.checkers) {
		return fmt.Errorf("two checkers have the same name: %s", p.checkerNames())
	}
	return run.ValidateCheckers(s)
}

// bind adds the named checkers to s, and gives all checkers of s their code.
func (p *program) bind(s *sim.Schedule, names string) (*sim.Schedule, error) {
	s = s.Clone()
	for name := range strings.SplitSeq(names, ",") {
		if name = strings.TrimSpace(name); name != "" && !namesChecker(s, name) {
			s.Checkers = append(s.Checkers, schedules.CustomChecker{Name: name})
		}
	}
	s = sim.WithCheckers(s, p.checkersOf(s)...)
	return s, run.ValidateCheckers(s)
}

// checkersOf returns the program's checkers that s names.
func (p *program) checkersOf(s *sim.Schedule) []sim.Checker {
	return slices.DeleteFunc(slices.Clone(p.checkers), func(c sim.Checker) bool {
		return !namesChecker(s, c.Name)
	})
}

func namesChecker(s *sim.Schedule, name string) bool {
	return slices.ContainsFunc(s.Checkers, func(c schedules.CustomChecker) bool {
		return c.Name == name
	})
}

// variantCheckers returns the checkers that a variant names, and normalizes its list of names.
func (p *program) variantCheckers(v *sim.Variant) ([]sim.Checker, error) {
	s, err := p.bind(&sim.Schedule{}, v.Checkers)
	chosen := &program{checkers: p.checkersOf(s)}
	v.Checkers = chosen.checkerNames()
	return chosen.checkers, err
}

// sourceFlags adds the flags that select a schedule and its checkers.
func (p *program) sourceFlags(f *pflag.FlagSet, from *source) {
	from.flags(f)
	p.checkersFlag(f, &from.variant.Checkers)
}

// load returns the selected schedule with its checkers, and the command that replays it.
func (p *program) load(f *pflag.FlagSet, from source) (*sim.Schedule, string, error) {
	if _, err := p.variantCheckers(&from.variant); err != nil {
		return nil, "", err
	}
	names := from.variant.Checkers
	if !f.Changed("seed") {
		from.variant.Checkers = "" // unlike the rest of a variant, checkers also go with a file
	}
	s, repro, err := from.load(f)
	if err != nil {
		return nil, "", err
	}
	if !f.Changed("seed") && names != "" {
		repro += " --checkers " + names
	}
	s, err = p.bind(s, names)
	return s, repro, err
}
