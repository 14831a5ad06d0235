// Package outages runs every place of a cluster times every way to fail, and records the longest
// outage of each client operation, with Apache Kafka's rules and with lockstepd's.
//
// Each case is an ordinary schedule with a sentry line. Checker A18 compares the outages of the
// model lockstepd with the goals of P15. The model kafka is only measured.
package outages

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Case is one run of a search.
type Case struct {
	Model string `json:"model"`
	schedule.FailureCase
}

func (c Case) String() string { return c.Model + "/" + c.FailureCase.String() }

// Schedule returns the case's schedule. The seed decides the delays, and so the active controller.
func (c Case) Schedule(seed uint64) *schedule.Schedule {
	s := c.FailureCase.Schedule(seed)
	s.Set(electionrule.Model(c.Model).Properties()...)
	return s
}

// Search is what to run. Each filter is a list of patterns for path.Match; an empty one allows all.
type Search struct {
	Models, Topologies, Ways, Places []string
	Names                            []string // as Case.String returns them; in place of the filters

	Sample int    // of the failures that the filters leave, each in all models; 0: all
	Seed   uint64 // of the runs and of the sample

	Workers     int
	Interrupted func() bool       // may be nil; called concurrently
	Progress    func(done uint64) // may be nil
}

// Cases returns the cases that the filters and the sample leave, ordered by model and way.
func (s *Search) Cases() ([]Case, error) {
	if len(s.Names) > 0 {
		return s.named()
	}
	failures, models := schedule.FailureCases(), []string{config.RuleKafka, electionrule.Lockstepd}
	models, err := keep(models, "model", s.Models, func(m string) string { return m })
	for _, f := range []struct {
		name     string
		patterns []string
		of       func(schedule.FailureCase) string
	}{
		{"topology", s.Topologies, func(c schedule.FailureCase) string { return c.Topology }},
		{"way", s.Ways, func(c schedule.FailureCase) string { return c.Way }},
		{"place", inOrder(s.Places), func(c schedule.FailureCase) string { return c.Place }},
	} {
		if err == nil {
			failures, err = keep(failures, f.name, f.patterns, f.of)
		}
	}
	if err != nil {
		return nil, err
	}
	chosen := virtual.Rand(s.Seed, "outages").Perm(len(failures))
	chosen = chosen[:min(cmp.Or(s.Sample, len(chosen)), len(chosen))]
	slices.Sort(chosen)
	var cases []Case
	for _, model := range models {
		for _, i := range chosen {
			cases = append(cases, Case{model, failures[i]})
		}
	}
	return cases, nil
}

// named returns the cases of Names, each once.
func (s *Search) named() (all []Case, err error) {
	for _, name := range s.Names {
		p := strings.Split(name, "/")
		if len(p) != 4 {
			return nil, fmt.Errorf("%q is not MODEL/TOPOLOGY/WAY/PLACE, as --list prints it", name)
		}
		one := Search{Models: p[:1], Topologies: p[1:2], Ways: p[2:3], Places: p[3:]}
		cases, err := one.Cases()
		if err != nil {
			return nil, err
		}
		isRepeated := func(c Case) bool { return slices.Contains(all, c) }
		all = append(all, slices.DeleteFunc(cases, isRepeated)...)
	}
	return all, nil
}

// inOrder writes each link with the lower node first, as the cases do.
func inOrder(places []string) []string {
	places = slices.Clone(places)
	for i, place := range places {
		var a, b int
		_, err := fmt.Sscanf(place, "n%d-n%d", &a, &b)
		if err == nil && place == fmt.Sprintf("n%d-n%d", a, b) {
			places[i] = fmt.Sprintf("n%d-n%d", min(a, b), max(a, b))
		}
	}
	return places
}

// choices lists names for an error. Of the many links and directions it keeps the first of each.
func choices(names []string) string {
	var kept []string
	seen := map[string]bool{}
	for _, name := range names {
		sign := strings.Trim(name, "n0123456789")
		switch {
		case sign != "-" && sign != ">":
			kept = append(kept, name)
		case !seen[sign]:
			kept, seen[sign] = append(kept, name+" and the like"), true
		}
	}
	return strings.Join(kept, ", ")
}

// keep returns the items whose name matches a pattern. Each pattern must match one.
func keep[T any](all []T, what string, patterns []string, nameOf func(T) string) ([]T, error) {
	var names []string
	for _, x := range all {
		if !slices.Contains(names, nameOf(x)) {
			names = append(names, nameOf(x))
		}
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(names, func(name string) bool { return matches(pattern, name) }) {
			return nil, fmt.Errorf("no %s %q; there are: %s", what, pattern, choices(names))
		}
	}
	return slices.DeleteFunc(all, func(x T) bool {
		isMatch := func(pattern string) bool { return matches(pattern, nameOf(x)) }
		return len(patterns) > 0 && !slices.ContainsFunc(patterns, isMatch)
	}), nil
}

func matches(pattern, name string) bool {
	isMatch, _ := path.Match(pattern, name) // a malformed pattern matches nothing
	return isMatch
}

// Outcome is what the run of a case has shown.
type Outcome struct {
	Case
	// Verdict is run.Inconclusive if the failure changed nothing, as on a link that no node uses.
	Verdict run.Verdict `json:"verdict"`
	Checker string      `json:"checker,omitempty"` // of the first violation
	Reason  string      `json:"reason,omitempty"`
	// Outages is nil if the cluster did not form. They end early with another checker than A18.
	*run.Outages
}

// HasFailed reports whether the run has broken a promise, or the simulator.
func (o *Outcome) HasFailed() bool { return o.Verdict == run.Violated || o.Verdict == run.Broken }

// Run runs some cases, and returns their outcomes in the same order. After an interruption it omits
// the cases that did not run.
func (s *Search) Run(cases []Case) []Outcome {
	all := make([]Outcome, len(cases))
	many := run.Many{
		Runs: uint64(len(cases)), Workers: s.Workers, Interrupted: s.Interrupted, Progress: s.Progress,
	}
	run.Each(many, func(i uint64, o run.RunOptions) Outcome {
		r := run.Run(cases[i].Schedule(s.Seed), o)
		out := Outcome{Case: cases[i], Verdict: r.Verdict(), Reason: r.Reason(), Outages: r.Outages}
		if out.Verdict == run.Violated {
			out.Checker = r.Violations[0].Checker
		}
		return out
	}, func(i uint64, out Outcome) { all[i] = out })
	return slices.DeleteFunc(all, func(o Outcome) bool {
		return o.Model == "" || o.Verdict == run.Interrupted
	})
}
