package lesson

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/electionrule"
)

// Print writes the lesson as students read it, for the lesson's author.
func (p *Played) Print(w io.Writer) {
	fmt.Fprintf(w, "%s\n%s\n", p.Title, p.Fill(p.Claim, atEnd))
	fmt.Fprintln(w, electionrule.Describe(p.ElectionRule()))
	for _, s := range p.Steps {
		fmt.Fprintf(w, "\n%s", p.at(s))
		for _, text := range []string{s.Text, s.Question} {
			if text != "" {
				fmt.Fprintf(w, "\n%s\n", p.Fill(text, s.At))
			}
		}
		for _, a := range s.Answers {
			sign := "-"
			if a.Right {
				sign = "+"
			}
			fmt.Fprintf(w, "  %s %s\n    %s\n", sign, p.Fill(a.Text, s.At), p.Fill(a.Because, s.At))
		}
	}
	if t := p.Task; t != nil {
		var goals []string
		for _, g := range t.Goals {
			goals = append(goals, g.String())
		}
		fmt.Fprintf(w, "\nTask: %s\n  %s\n", t.Text, strings.Join(goals, ", "))
	}
}

// at is when a step is, and what it points at.
func (p *Played) at(s *Step) string {
	when := s.At.Round(time.Millisecond).String()
	if s.Look == "" {
		return when
	}
	return when + ", " + s.Look
}
