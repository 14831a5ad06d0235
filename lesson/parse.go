package lesson

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// parser reads a lesson line by line.
type parser struct {
	lesson *Lesson
	line   int              // the one that an error is about
	text   *string          // what lines of text belong to; nil: nothing yet
	gap    bool             // the line before was empty
	at     time.Duration    // the step's time, which facts in its text mean
	lines  *strings.Builder // what the lines of a schedule belong to; nil: the line is none
	first  int              // the line of the heading above them
}

// plain replaces the line ends of Windows and of old Macs, and the spaces of word processors, by
// plain ones.
var plain = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u00a0", " ")

// heading is a line that says what follows: a word in small letters, perhaps a time, and a colon.
var heading = regexp.MustCompile(`^\s*([a-z]+)(?:\s+([\w.]+))?\s*:(?:\s+(.*))?$`)

// Parse reads the text of a lesson. Its errors name the line.
func Parse(id, text string) (*Lesson, error) {
	p := &parser{lesson: &Lesson{ID: id, Source: text}, at: atEnd}
	for i, line := range strings.Split(plain.Replace(text), "\n") {
		p.line = i + 1
		if err := p.parseLine(strings.TrimSpace(line)); err != nil {
			return nil, p.wrap(err)
		}
	}
	if err := p.endBlock(); err != nil {
		return nil, p.wrap(err)
	}
	if err := p.lesson.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", id, err)
	}
	return p.lesson, nil
}

// scheduleLine is how errors of schedules begin that know their line.
var scheduleLine = regexp.MustCompile(`^schedule, line (\d+): `)

// wrap says where an error is.
func (p *parser) wrap(err error) error {
	text := err.Error()
	if m := scheduleLine.FindStringSubmatch(text); m != nil {
		p.line, _ = strconv.Atoi(m[1])
		text = text[len(m[0]):]
	}
	return fmt.Errorf("%s, line %d: %s", p.lesson.ID, p.line, text)
}

func (p *parser) parseLine(line string) error {
	m := heading.FindStringSubmatch(line)
	if m == nil {
		return p.parseText(line)
	}
	n := p.line
	if err := p.endBlock(); err != nil {
		return err
	}
	p.line, p.first = n, n
	return p.parseHeading(m[1], m[2], strings.TrimSpace(m[3]))
}

func (p *parser) parseText(line string) error {
	switch {
	case p.lines != nil:
		fmt.Fprintln(p.lines, line)
	case strings.HasPrefix(line, "#") || line == "" && p.text == nil: // a note of the writer's
	case p.text == nil:
		return errors.New(`a lesson begins with "lesson:" and its title`)
	default:
		if err := p.checkFacts(line); err != nil {
			return err
		}
		p.addLine(line)
	}
	return nil
}

// addLine adds a line to the text. One behind an empty line begins a paragraph.
func (p *parser) addLine(line string) {
	switch {
	case line == "":
	case *p.text == "":
		*p.text = line
	case p.gap:
		*p.text += "\n\n" + line
	default:
		*p.text += " " + line
	}
	p.gap = line == ""
}

// begin begins a text.
func (p *parser) begin(text *string, line string) error {
	if *text != "" {
		return errors.New("there is one already")
	}
	p.text, p.gap = text, false
	return p.parseText(line)
}

// beginBlock begins lines of a schedule.
func (p *parser) beginBlock(rest string) error {
	if rest != "" {
		return errors.New("the schedule begins on the next line")
	}
	p.lines = new(strings.Builder)
	p.lines.WriteString(strings.Repeat("\n", p.first)) // so that errors name the file's lines
	return nil
}

// endBlock reads the schedule that a heading or the file's end has ended.
func (p *parser) endBlock() (err error) {
	if p.lines == nil {
		return nil
	}
	text := p.lines.String()
	p.lines, p.line = nil, p.first
	if t := p.lesson.Task; t != nil {
		t.Solution = strings.TrimLeft(text, "\n")
		_, err = p.lesson.Solve(p.lesson.Schedule.Seed)
		return err
	}
	s, err := schedule.ParseSchedule(text)
	if err == nil {
		p.lesson.Schedule = withRule(s)
	}
	return err
}

// check looks at the whole.
func (l *Lesson) check() error {
	switch {
	case l.Title == "":
		return errors.New(`there is no title: begin with "lesson:"`)
	case l.Schedule == nil:
		return errors.New(`there is no "schedule:"`)
	case len(l.Steps) == 0:
		return errors.New(`there is no step, such as "at 0s:"`)
	case l.Task != nil && len(l.Task.Goals) == 0:
		return errors.New(`the task has no "goal:"`)
	}
	for _, s := range l.Steps {
		if err := s.check(); err != nil {
			return fmt.Errorf("the step at %s %w", s.At, err)
		}
	}
	return nil
}
