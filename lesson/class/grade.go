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

	student     int    // its place in the class; -1: none
	fingerprint string // equal for copies of an answer; empty if it cannot be a copy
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
		m := c.gradeFile(folder, file, limit)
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
	noteCopies(marks)
	return marks, nil
}

func (c *Class) gradeFile(folder, file string, limit lesson.Limit) (m Mark) {
	if c.Child != nil {
		m = c.markInChild(file, limit)
	} else {
		identified, answer := c.identify(folder, file)
		m = c.mark(identified, answer, limit)
	}
	if m.student >= 0 {
		m.Student = c.Students[m.student].Name
	}
	return m
}

// identify reads a file, and finds its student. The answer is nil if the mark is final.
func (c *Class) identify(folder, file string) (m Mark, answer *schedule.Schedule) {
	m = Mark{File: file, Outcome: Invalid, student: c.named(file)}
	content, err := readFile(filepath.Join(folder, file))
	if err == nil {
		answer, err = c.read(&m, content)
	}
	if err == nil {
		err = c.claim(&m)
	}
	if err != nil {
		m.Why = err.Error()
		return m, nil
	}
	return m, answer
}

// read returns the answer in a file, and sets the mark's seed.
func (c *Class) read(m *Mark, content []byte) (answer *schedule.Schedule, err error) {
	if c.lab != nil {
		if answer, err = c.readRule(content, m.student); err == nil {
			m.Seed = uint64(answer.Options.Rule.Task)
		}
	} else if answer, err = readAnswer(content, c.Lesson.IsBegun); err == nil {
		m.Seed = answer.Seed
	}
	return answer, err
}

// mark completes the result of identify: it runs the answer, if there is one.
func (c *Class) mark(m Mark, answer *schedule.Schedule, limit lesson.Limit) Mark {
	var err error
	switch {
	case answer == nil:
	case c.lab != nil:
		err = c.attack(&m, answer, limit)
	default:
		err = c.replay(&m, answer, limit)
	}
	if err != nil {
		m.Why = err.Error()
	}
	return m
}

func (c *Class) replay(m *Mark, answer *schedule.Schedule, limit lesson.Limit) error {
	g, err := c.Lesson.Grade(answer, limit)
	if err != nil {
		return err
	}
	m.Digest, m.Why = g.Digest, strings.Join(g.Why, "; ")
	if m.Outcome = NotYet; g.Passed {
		m.Outcome = Passed
	}
	if c.Lesson.Task.HasFaults() {
		for _, f := range answer.Faults {
			f.Label = "" // programs give the labels
			m.fingerprint += fmt.Sprintf("%#v", f)
		}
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
			if i == j || a.fingerprint == "" || a.fingerprint != b.fingerprint {
				continue
			}
			if a.Note != "" {
				a.Note += ", "
			}
			a.Note += "same answer as " + b.whose()
		}
	}
}

func (m *Mark) whose() string {
	if m.Student == "" {
		return m.File
	}
	return m.Student
}
