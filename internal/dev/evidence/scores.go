package main

import (
	"fmt"
	"slices"
	"strings"
)

// score is how the checks did against bugs that they were not tuned to.
type score struct {
	Bugs string // which ones
	// The entry of a step has these three for its score.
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

// scores returns those of earlier records, those of the steps, and the new ones.
func (r *record) scores() []score {
	all := slices.Clone(r.Scores)
	for _, e := range r.Steps {
		if counted := e.counted(); counted.Score != nil {
			s := *counted.Score
			s.Command, s.Build, s.Hardware = e.Command, counted.Build, counted.Hardware
			all = append(all, s)
		}
	}
	return append(all, r.NewScores...)
}

func (s score) describeFinders() string {
	if len(s.FoundBy) == 0 {
		return "only seeds ran"
	}
	return fmt.Sprintf("seeds %d, assertions %d, unit tests %d",
		s.FoundBy["seeds"], s.FoundBy["assertion"], s.FoundBy["unit test"])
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
	return fmt.Sprintf("%d (%.1f %%)", harmful, 100*float64(harmful)/float64(s.Mutants))
}

func (r *record) scoreTable() string {
	var b strings.Builder
	b.WriteString("| Bugs | Build | Found | First by | Harmful survivors | Seeds for each survivor |\n")
	b.WriteString("|---|---|---|---|---|---|\n")
	for _, s := range r.scores() {
		fmt.Fprintf(&b, "| %s | %s | %d of %d | %s | %s | %s |\n", plain.Replace(s.Bugs), s.Build,
			s.Mutants-len(s.Survivors), s.Mutants, s.describeFinders(), s.describeHarmful(),
			thousands(s.Seeds))
	}
	return b.String()
}
