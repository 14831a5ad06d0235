// Package lab has the labs, in which a student writes a rule of the broker, and the attack that
// grades the rule.
package lab

import (
	"embed"
	"slices"
	"strings"
	"sync"

	"github.com/lockstep/lockstep/sim/schedule"
)

// Lab is one lab.
type Lab struct {
	ID    string `json:"id"`
	Title string `json:"title"`
	// Text has an empty line between paragraphs. Lines that begin with spaces are preformatted.
	Text      string   `json:"text"`
	Hint      string   `json:"hint"`
	Starter   string   `json:"starter"`
	Functions []string `json:"functions"` // that the student writes
	// IsOpen says that the lab has no right answer: the attack measures a rule, and fails it only
	// if the cluster does not recover.
	IsOpen bool `json:"open"`

	scenes []scene // in the order in which an attack runs them
}

//go:embed texts/*.txt scenes/*.txt
var files embed.FS

// All returns the labs in their order.
var All = sync.OnceValue(func() []*Lab {
	return []*Lab{
		read(Lab{ID: "1-commit", Functions: []string{"commit"}}),
		read(Lab{ID: "2-elect", Functions: []string{"elect"}}),
		read(Lab{ID: "3-truncate", Functions: []string{"truncate"}}),
		read(Lab{ID: "4-vote", Functions: []string{"vote"}}),
		read(Lab{ID: "5-cap", Functions: []string{"commit", "elect"}, IsOpen: true}),
	}
})

// read adds a lab's text and scenes. The text's file has the title, the text, the hint and the
// starter code, with a line "---" between them.
func read(l Lab) *Lab {
	parts := strings.Split(readFile("texts/"+l.ID+".txt"), "\n---\n")
	l.Title, l.Text, l.Hint, l.Starter = parts[0], parts[1]+"\n\n"+language, parts[2], parts[3]
	l.scenes = parseScenes(readFile("scenes/" + l.ID + ".txt"))
	return &l
}

const language = `The language is Starlark, a small dialect of Python. You have 25 lines, with
if, for, while, lists, comprehensions in square brackets, min, max, sum, len, sorted and print.
Write == None in place of "is None". A list cannot hold lists. Nothing is kept between calls.`

func readFile(name string) string {
	text, err := files.ReadFile(name)
	if err != nil {
		panic(err) // the program has the file
	}
	return string(text)
}

// Find returns the lab with an id, a number or a name, as in "1-commit", "1" or "commit"; or nil.
func Find(name string) *Lab {
	for _, l := range All() {
		if name == l.ID || slices.Contains(strings.SplitN(l.ID, "-", 2), name) {
			return l
		}
	}
	return nil
}

// Begin returns the schedule that a link to the lab has. task identifies a student in a class.
func (l *Lab) Begin(task uint64, code string) *schedule.Schedule {
	return l.withRule(l.scenes[0].schedule, task, code)
}

func (l *Lab) withRule(s *schedule.Schedule, task uint64, code string) *schedule.Schedule {
	s = s.Clone()
	s.Build = schedule.Build()
	s.Options.Rule = schedule.RuleOptions{
		Lab: l.ID, Task: int64(task), MayLose: l.IsOpen, Code: lineEnds.Replace(code),
	}
	return s
}

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")
