package class

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/lesson"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Outcome is what became of a student's task.
type Outcome string

// The outcomes, the best one first.
const (
	Passed  Outcome = "passed"
	NotYet  Outcome = "not yet"   // the run does not reach the goals
	Invalid Outcome = "not valid" // there is no run to judge, or it is not this student's
	Missing Outcome = "not handed in"
)

func (o Outcome) rank() int { return slices.Index([]Outcome{Passed, NotYet, Invalid, Missing}, o) }

// Mark is a row of a class's table.
type Mark struct {
	Student string  `json:"student"` // empty: no student is known for the file
	Outcome Outcome `json:"outcome"`
	Why     string  `json:"why,omitempty"`
	Note    string  `json:"note,omitempty"` // what a teacher may want to look at
	File    string  `json:"file,omitempty"`
	Seed    uint64  `json:"seed,omitempty"`
	Digest  string  `json:"digest,omitempty"`

	Service *Service `json:"service,omitempty"` // of a lab's rule that has passed

	student int                // its place in the class; -1: none
	answer  *schedule.Schedule // nil: none was read
}

// Grade replays what is in the class's folder. The rows are in the order of the list, and then come
// files that belong to no student. Of several files of a student the best one counts.
func (c *Class) Grade(folder string, limit lesson.Limit) ([]Mark, error) {
	files, err := c.answers(folder)
	if err != nil {
		return nil, err
	}
	best, strangers := make([]Mark, len(c.Students)), []Mark(nil)
	for i, s := range c.Students {
		best[i] = Mark{Student: s.Name, Outcome: Missing, student: i}
	}
	for i, file := range files {
		if c.Progress != nil {
			c.Progress(i, len(files))
		}
		m := c.mark(folder, file, limit)
		switch {
		case limit.Interrupted != nil && limit.Interrupted():
			return best, nil
		case m.student < 0:
			strangers = append(strangers, m)
		case m.Outcome.rank() < best[m.student].Outcome.rank():
			best[m.student] = m
		}
	}
	marks := append(best, strangers...)
	if c.lab != nil || c.Lesson.Task.HasFaults() {
		noteCopies(marks)
	}
	return marks, nil
}

// mark grades one file. Whatever is in it harms no other.
func (c *Class) mark(folder, file string, limit lesson.Limit) (m Mark) {
	m = Mark{File: file, Outcome: Invalid, student: c.named(file)}
	content, err := readFile(filepath.Join(folder, file))
	if err == nil {
		err = c.read(&m, content)
	}
	if err == nil {
		err = c.claim(&m)
	}
	if m.student >= 0 {
		m.Student = c.Students[m.student].Name
	}
	if err == nil {
		err = c.judge(&m, limit)
	}
	if err != nil {
		m.Why = err.Error()
	}
	return m
}

// read sets a mark's answer and seed.
func (c *Class) read(m *Mark, content []byte) (err error) {
	if c.lab != nil {
		if m.answer, err = c.readRule(content, m.student); err == nil {
			m.Seed = uint64(m.answer.Options.Rule.Task)
		}
	} else if m.answer, err = readAnswer(content, c.Lesson.IsBegun); err == nil {
		m.Seed = m.answer.Seed
	}
	return err
}

func (c *Class) judge(m *Mark, limit lesson.Limit) error {
	if c.lab != nil {
		return c.attack(m, limit)
	}
	g, err := c.Lesson.Grade(m.answer, limit)
	if err != nil {
		return err
	}
	m.Digest, m.Why = g.Digest, strings.Join(g.Why, "; ")
	if m.Outcome = NotYet; g.Passed {
		m.Outcome = Passed
	}
	return nil
}

// claim finds the student whose answer a file is: by the file's name, or else by its seed. They
// must not contradict each other.
func (c *Class) claim(m *Mark) error {
	owner := c.seeded(m.Seed)
	switch {
	case owner < 0:
		return fmt.Errorf("its seed %d belongs to no student of this class", m.Seed)
	case m.student < 0:
		m.student = owner
	case m.student != owner && c.Students[m.student].Name != c.Students[owner].Name:
		m.Note = "has the seed of " + c.Students[owner].Name
		return fmt.Errorf("it is the task of %s", c.Students[owner].Name)
	case m.student != owner:
		m.student = owner // two students have one name
	}
	return nil
}

// noteCopies notes answers that have the same faults at the same moments, or the same code.
func noteCopies(marks []Mark) {
	for i := range marks {
		for j := range marks {
			a, b := &marks[i], &marks[j]
			if i == j || a.Outcome == Invalid || b.Outcome == Invalid || !isCopy(a.answer, b.answer) {
				continue
			}
			if marks[i].Note != "" {
				marks[i].Note += ", "
			}
			marks[i].Note += "same answer as " + marks[j].whose()
		}
	}
}

// isCopy reports whether one answer has another one's code, or its faults with a seed of its own.
func isCopy(a, b *schedule.Schedule) bool {
	if a != nil && b != nil && a.Options.Rule.On() {
		return isSameCode(a.Options.Rule.Code, b.Options.Rule.Code)
	}
	return a != nil && b != nil && a.Seed != b.Seed && len(a.Faults) > 0 &&
		slices.EqualFunc(a.Faults, b.Faults, sameFault)
}

// sameFault compares all but the labels, which programs give.
func sameFault(a, b schedule.Fault) bool {
	a.Label, b.Label = "", ""
	return a == b
}

func (m *Mark) whose() string {
	if m.Student == "" {
		return m.File
	}
	return m.Student
}
