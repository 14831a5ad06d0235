package lesson

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/schedule"
)

// Change is something of a schedule that students may change: all faults, or one key of a kind of
// line, as "topic min.isr".
type Change struct{ Verb, Key string }

func (c Change) String() string { return strings.TrimSpace(c.Verb + " " + c.Key) }

// faults is the Change of all faults.
var faults = Change{Verb: "faults"}

func (p *parser) parseOfTask(word, rest string) error {
	l := p.lesson
	switch {
	case l.Schedule == nil:
		return errors.New("the schedule comes first")
	case word == "task" && l.Task != nil:
		return errors.New("there is one already")
	case word == "task":
		l.Task, p.at = &Task{}, atEnd
		return p.begin(&l.Task.Text, rest)
	case l.Task == nil:
		return fmt.Errorf("%q belongs to a task", word+":")
	}
	switch word {
	case "change":
		return l.Task.parseChanges(rest, l.Schedule)
	case "hint":
		return p.begin(&l.Task.Hint, rest)
	case "goal":
		c, err := parseCondition(rest, l.Schedule, atEnd)
		l.Task.Goals = append(l.Task.Goals, c)
		return err
	}
	return p.beginBlock(rest)
}

func (t *Task) parseChanges(text string, s *schedule.Schedule) error {
	for _, part := range strings.Split(text, ",") {
		words := strings.Fields(part)
		if slices.Equal(words, []string{"faults"}) {
			t.Change = append(t.Change, faults)
			continue
		}
		if len(words) != 2 || !hasKey(s, words[0], words[1]) {
			return fmt.Errorf("%q is neither faults nor a setting, such as %q",
				strings.TrimSpace(part), "topic min.isr")
		}
		t.Change = append(t.Change, Change{words[0], words[1]})
	}
	return nil
}

// Begin is the schedule with which a student begins. If a task is about faults, it has none.
func (l *Lesson) Begin(seed uint64) *schedule.Schedule {
	s := *l.Schedule
	s.Seed, s.Scenario, s.Expected = seed, "lesson/"+l.ID, schedule.Expected{}
	if l.Task != nil && l.Task.HasFaults() {
		s.Faults = nil
	}
	return &s
}

// IsBegun reports whether a schedule is a task as it begins, without a student's change.
func (l *Lesson) IsBegun(s *schedule.Schedule) bool {
	begun, s := l.Begin(s.Seed), withRule(s)
	return slices.Equal(begun.Faults, s.Faults) && slices.Equal(optionLines(begun), optionLines(s))
}

// Link is the fragment of a link to the task. A lesson that does not come with lockstep is in it,
// as notes of the schedule, so that the page can show it.
func (l *Lesson) Link(seed uint64) string {
	text := l.Begin(seed).Short()
	if known := Find(l.ID); known == nil || known.Source != l.Source {
		told, _, _ := strings.Cut(plain.Replace(l.Source), "\nsolution:")
		text = strings.ReplaceAll("\n"+strings.TrimSpace(told), "\n", "\n"+note)[1:] + "\n" + text
	}
	return schedule.LinkOf(text)
}

// note begins the lines of a schedule that are a lesson's.
const note = "#| "

// HasFaults reports whether the task is to find faults.
func (t *Task) HasFaults() bool { return slices.Contains(t.Change, faults) }

// Solve is the task's schedule with its solution.
func (l *Lesson) Solve(seed uint64) (*schedule.Schedule, error) {
	text := l.Begin(seed).String()
	for _, line := range strings.Split(l.Task.Solution, "\n") {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case words[0] == "fault":
			text += line + "\n"
		default:
			for _, word := range words[1:] {
				key, value, _ := strings.Cut(word, "=")
				text = withKey(text, words[0], key, value)
			}
		}
	}
	s, err := schedule.ParseSchedule(text)
	if err != nil {
		return nil, fmt.Errorf("the solution: %s", scheduleLine.ReplaceAllString(err.Error(), ""))
	}
	if err := l.Task.check(l.Begin(seed), s); err != nil {
		return nil, fmt.Errorf("the solution: %w", err)
	}
	return s, nil
}

// withKey changes a key on all lines of a schedule that begin with a verb. A property has a line of
// its own, so the other properties keep theirs.
func withKey(text, verb, key, value string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] != verb {
			continue
		}
		if _, has := keysOf(words)[key]; verb == "property" && !has {
			continue
		}
		words = slices.DeleteFunc(words, func(w string) bool { return strings.HasPrefix(w, key+"=") })
		lines[i] = strings.Join(append(words, key+"="+value), " ")
	}
	return strings.Join(lines, "\n")
}
