package lesson

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim/words"
)

// Print writes the lesson as students read it, for the lesson's author. It does not use sim/table,
// whose library the web UI would have to download.
func (p *Played) Print(w io.Writer) {
	printText(w, "", p.Title)
	printText(w, "", p.Fill(p.Claim, atEnd))
	printText(w, "", electionrule.Describe(p.ElectionRule()))
	for _, s := range p.Steps {
		fmt.Fprintf(w, "\n%s", p.at(s))
		for _, text := range []string{s.Text, s.Question} {
			if text != "" {
				fmt.Fprintln(w)
				printText(w, "", p.Fill(text, s.At))
			}
		}
		for _, a := range s.Answers {
			sign := "-"
			if a.Right {
				sign = "+"
			}
			printText(w, "  "+sign+" ", p.Fill(a.Text, s.At))
			printText(w, "    ", p.Fill(a.Because, s.At))
		}
	}
	if t := p.Task; t != nil {
		var goals []string
		for _, g := range t.Goals {
			goals = append(goals, g.String())
		}
		fmt.Fprintln(w)
		printText(w, "", "Task: "+t.Text)
		printText(w, "  ", strings.Join(goals, ", "))
	}
}

// printText wraps each paragraph of a text to the terminal. The prefix begins its first line.
func printText(w io.Writer, prefix, text string) {
	width := 100
	if terminal, ok := w.(interface{ Columns() int }); ok && terminal.Columns() > 0 {
		width = terminal.Columns()
	}
	indent := strings.Repeat(" ", len(prefix))
	for paragraph := range strings.SplitSeq(text, "\n") {
		fmt.Fprintln(w, prefix+words.Wrap(paragraph, width-len(indent), indent))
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
