package main

import (
	"fmt"
	"strings"
)

// score is how default seeds did against bugs that they were not tuned to. A reader has to label
// the survivors, so no step produces it, and each new record keeps the scores of the last one.
type score struct {
	Bugs     string // which ones
	Command  string
	Build    string
	Hardware string
	// Seeds is the median number of seeds that a survivor ran. It shows how fast the machine was.
	Seeds     int
	Mutants   int
	Survivors []survivor
}

// survivor is a bug that the seeds missed, with a language model's label.
type survivor struct {
	ID, Title string
	Harmful   bool
	Reason    string
}

func (r *record) scoreTable() string {
	var b strings.Builder
	b.WriteString("| Bugs | Build | Found | Harmful survivors | Seeds for each survivor |\n")
	b.WriteString("|---|---|---|---|---|\n")
	for _, s := range r.Scores {
		harmful := 0
		for _, missed := range s.Survivors {
			if missed.Harmful {
				harmful++
			}
		}
		fmt.Fprintf(&b, "| %s | %s | %d of %d | %d (%.1f %%) | %s |\n", plain.Replace(s.Bugs), s.Build,
			s.Mutants-len(s.Survivors), s.Mutants, harmful, 100*float64(harmful)/float64(s.Mutants),
			thousands(s.Seeds))
	}
	return b.String()
}
