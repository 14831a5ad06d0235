package cli

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/lesson"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/table"
)

const lessonUsage = `lesson [--all | LESSON...]

Without arguments, lists the lessons. LESSON is a number, a name or a file of your own. The command
runs it, prints it, and checks its statements against the run. If one is false, the exit code is 1.
`

// playedLesson is a lesson that was run, in JSON.
type playedLesson struct {
	ID     string   `json:"id"`
	Title  string   `json:"title"`
	Digest string   `json:"digest"`
	Wrong  []string `json:"wrong,omitempty"`

	ElectionRule string `json:"electionRule,omitempty"`
}

func (p *program) lesson(args []string) int {
	f := p.flags("lesson", lessonUsage)
	all := f.Bool("all", false, "run all lessons")
	facts := f.Bool("facts", false, "list the facts that a lesson can use")
	asJSON := f.Bool("json", false, "print the result as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	if *facts && f.NArg() == 0 {
		return p.listFacts(*asJSON)
	}
	lessons, err := p.lessons(f.Args())
	switch {
	case err != nil:
		return p.failed(err)
	case f.NArg() == 0 && !*all:
		return p.listLessons(*asJSON)
	}
	return p.playLessons(lessons, *asJSON, *facts)
}

// lessons finds some lessons; all if none is named.
func (p *program) lessons(names []string) (found []*lesson.Lesson, err error) {
	if len(names) == 0 {
		return lesson.All(), nil
	}
	for _, name := range names {
		l, err := findLesson(name)
		if err != nil {
			return nil, err
		}
		found = append(found, l)
	}
	return found, nil
}

// findLesson finds a lesson by its number or name, or reads a file.
func findLesson(name string) (*lesson.Lesson, error) {
	if l := lesson.Find(name); l != nil {
		return l, nil
	}
	text, err := textfile.Read(name)
	if err != nil {
		return nil, fmt.Errorf("%q is neither a lesson nor a file; see lockstep lesson", name)
	}
	return lesson.Parse(strings.TrimSuffix(filepath.Base(name), filepath.Ext(name)), text)
}

func (p *program) listLessons(asJSON bool) int {
	if asJSON {
		var all []playedLesson
		for _, l := range lesson.All() {
			all = append(all, playedLesson{ID: l.ID, Title: l.Title})
		}
		p.printJSON(all)
		return exitOK
	}
	for _, l := range lesson.All() {
		fmt.Fprintf(p.out, "  %-22s %s\n", l.ID, l.Title)
	}
	return exitOK
}

func (p *program) playLessons(lessons []*lesson.Lesson, asJSON, facts bool) int {
	played, code := []playedLesson{}, exitOK
	for _, l := range lessons {
		x, err := l.Play(lesson.Limit{Interrupted: p.interrupted})
		if err != nil {
			return p.exitCode(p.failed(fmt.Errorf("%s: %w", l.ID, err)))
		}
		if len(lessons) < len(lesson.All()) && !asJSON {
			x.Print(p.out)
			fmt.Fprintln(p.out)
		}
		if facts && !asJSON {
			fmt.Fprintln(p.out, strings.Join(x.Seen.Changes(), "\n"))
		}
		played = append(played, playedLesson{
			l.ID, l.Title, x.Seen.Result.Expected().Digest, x.Wrong, l.ElectionRule(),
		})
		if len(x.Wrong) > 0 {
			code = sim.Violated.ExitCode()
		}
	}
	if asJSON {
		p.printJSON(played)
		return code
	}
	for _, x := range played {
		lines := append([]string{x.ID + ": digest " + x.Digest}, x.Wrong...)
		fmt.Fprintln(p.out, strings.Join(lines, "\n  "))
	}
	return code
}

// listFacts lists what a lesson can say of its run.
func (p *program) listFacts(asJSON bool) int {
	facts := lesson.Facts()
	if asJSON {
		p.printJSON(facts)
		return exitOK
	}
	for _, f := range facts {
		table.Paragraph(p.out, fmt.Sprintf("  %-16s ", f.Name), f.Doc)
	}
	return exitOK
}
