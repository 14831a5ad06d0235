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
var goals = map[string]struct {
	bugs, text string
	isMet      func(found, harmful float64) bool // in percent
}{
	"blind": {
		"Bugs by a model that has not read the simulator", "85 % found",
		func(found, _ float64) bool { return found >= 85 },
	},
	"mechanical": {
		"Random small changes of the core", "at most 5 % harmful misses",
		func(_, harmful float64) bool { return harmful <= 5 },
	},
}

// harmful counts the harmful survivors. It returns false if a survivor has no label.
func (s score) harmful() (n int, isLabelled bool) {
	for _, missed := range s.Survivors {
		if missed.Reason == "" {
			return 0, false
		}
		if missed.Harmful {
			n++
		}
	}
	return n, true
}

func (s score) percent(n int) float64 { return 100 * float64(n) / float64(s.Mutants) }

func (s score) share(n int) string { return fmt.Sprintf("%d (%.0f %%)", n, s.percent(n)) }

func (r *record) scoreTable() string {
	text := "| Bugs | Found | Found first by seeds or assertions | Harmful misses | Goal | Command |\n" +
		"|---|---|---|---|---|---|\n"
	for _, s := range r.Scores {
		text += s.row()
	}
	return text
}

func (s score) row() string {
	found, g := s.Mutants-len(s.Survivors), goals[s.Name]
	misses, goal := "not labelled yet", g.text
	if harmful, isLabelled := s.harmful(); isLabelled {
		misses = s.share(harmful)
		if !g.isMet(s.percent(found), s.percent(harmful)) {
			goal += ": **missed**"
		}
	}
	command, _, _ := strings.Cut(strings.Replace(s.Command, " --json", "", 1), " --out")
	return fmt.Sprintf("| %s | %d of %d (%.0f %%) | %s | %s | %s | `%s` |\n", g.bugs, found, s.Mutants,
		s.percent(found), s.share(found-s.FoundBy["unit test"]), misses, goal, command)
}
