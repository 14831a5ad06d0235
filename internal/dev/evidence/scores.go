package main

import (
	"fmt"
	"strings"
)

// score is how the checks did against bugs that they were not tuned to.
type score struct {
	Name                     string // of its step in scorePlan
	Command, Build, Hardware string `json:",omitempty"`
	// Seeds is the median number of seeds that a survivor ran. It shows how fast the machine was.
	Seeds     int
	Mutants   int
	Survivors []survivor
	// FoundBy counts the bugs by what found them first. It is empty if only seeds ran.
	FoundBy map[string]int `json:",omitempty"`
	// Summary names the mutants that did not run, and Failures the seeds that need no mutant to fail.
	Summary  string    `json:",omitempty"`
	Failures []failure `json:",omitempty"`
}

// survivor is a bug that was not found, with a reader's label if it has a Reason.
type survivor struct {
	ID, Title string
	Harmful   bool
	Reason    string
}

// goals are for the page. A score may miss its goal.
var goals = map[string]struct{ bugs, goal, command string }{
	"blind": {
		"Bugs by a model that has not read the simulator", "85 % found",
		"lockstep mutants --budget 2m sim/mutant/blind",
	},
	"mechanical": {
		"Random small changes of the core", "at most 5 % harmful misses",
		"lockstep mutants --budget 20s --sample 200",
	},
}

func (s score) describeHarmful() string {
	harmful := 0
	for _, missed := range s.Survivors {
		if missed.Reason == "" {
			return "not labelled yet"
		}
		if missed.Harmful {
			harmful++
		}
	}
	return fmt.Sprintf("%d (%.0f %%)", harmful, s.percent(harmful))
}

func (s score) percent(n int) float64 { return 100 * float64(n) / float64(s.Mutants) }

func (r *record) scoreTable() string {
	var b strings.Builder
	b.WriteString("| Bugs | Found | Harmful misses | Goal | Command |\n|---|---|---|---|---|\n")
	for _, s := range r.Scores {
		found, g := s.Mutants-len(s.Survivors), goals[s.Name]
		fmt.Fprintf(&b, "| %s | %d of %d (%.0f %%) | %s | %s | `%s` |\n",
			g.bugs, found, s.Mutants, s.percent(found), s.describeHarmful(), g.goal, g.command)
	}
	return b.String()
}
