package class

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/lab"
	"github.com/lockstep/lockstep/lesson"
	"github.com/lockstep/lockstep/sim/schedule"
)

// labPrefix marks a lab in the list's column of lessons.
const labPrefix = "lab:"

// Service is what the producers got with a student's rule.
type Service = lab.Service

// ForLab returns a class without students whose task is a lab, given by its number or name.
func ForLab(name string) (*Class, error) {
	l := lab.Find(name)
	if l == nil {
		return nil, fmt.Errorf("there is no lab %q; lockstep lab lists them", name)
	}
	return &Class{lab: l}, nil
}

// Subject is the id of the class's lesson, or "lab:" and that of its lab.
func (c *Class) Subject() string {
	if c.lab != nil {
		return labPrefix + c.lab.ID
	}
	return c.Lesson.ID
}

var definition = regexp.MustCompile(`(?m)^def `)

// readRule reads a link or a schedule, as for a lesson. It also accepts a file that has only code,
// if its name identifies the student.
func (c *Class) readRule(content []byte, student int) (*schedule.Schedule, error) {
	if text := textfile.Decode(content); definition.MatchString(text) && !schedule.IsLink(text) {
		if student < 0 {
			return nil, errors.New("it has only code, so its name must be a student's")
		}
		return c.lab.Begin(c.Students[student].Seed, text), nil
	}
	s, err := readAnswer(content, c.isStarter)
	switch {
	case err != nil:
		return nil, err
	case s.Options.Rule.Lab != c.lab.ID:
		return nil, fmt.Errorf("it is no answer to lab %s", c.lab.ID)
	case s.Options.Rule.Task == 0 && student >= 0: // the student has opened the lab without a link
		s.Options.Rule.Task = int64(c.Students[student].Seed)
	}
	return s, nil
}

func (c *Class) isStarter(s *schedule.Schedule) bool {
	return plainCode(s.Options.Rule.Code) == plainCode(c.lab.Starter)
}

var comment = regexp.MustCompile(`#.*`)

// plainCode is code without comments and layout.
func plainCode(code string) string {
	return strings.Join(strings.Fields(comment.ReplaceAllString(code, "")), " ")
}

// attack grades a rule. Of the student's schedule, only the code counts.
func (c *Class) attack(m *Mark, answer *schedule.Schedule, limit lesson.Limit) error {
	code := answer.Options.Rule.Code
	a, began := c.lab.NewAttack(code, m.Seed), time.Now()
	a.Interrupted = func() bool { return checkTime(began, limit) != nil }
	r := a.GoOn(nil)
	if !r.Done {
		return checkTime(began, limit)
	}
	m.fingerprint = plainCode(code)
	m.Outcome, m.Digest, m.Why = NotYet, r.Digest, string(r.Outcome)+": "+r.Message
	switch {
	case c.isStarter(answer):
		m.Why, m.fingerprint = "nothing was changed", "" // so it is no copy of another starter
	case r.Outcome == lab.Passed || r.Outcome == lab.Measured:
		m.Outcome, m.Why, m.Service = Passed, "", &r.Service
	}
	return nil
}
