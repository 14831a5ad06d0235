package lesson

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// headings are the words with which a line can begin, in the order of a lesson.
const headings = "lesson, claim, schedule, shows, at TIME, look, question, answer, right, " +
	"because, task, change, hint, goal and solution"

func (p *parser) parseHeading(word, argument, rest string) error {
	if (argument != "") != (word == "at") {
		word += " " + argument
	}
	l := p.lesson
	switch word {
	case "lesson":
		return p.begin(&l.Title, rest)
	case "claim":
		return p.begin(&l.Claim, rest)
	case "schedule":
		if l.Schedule != nil {
			return errors.New("there is one already")
		}
		return p.beginBlock(rest)
	case "shows":
		return p.parseShows(rest)
	case "at":
		return p.parseStep(argument, rest)
	case "look", "question", "answer", "right", "because":
		return p.parseOfStep(word, rest)
	case "task", "change", "hint", "goal", "solution":
		return p.parseOfTask(word, rest)
	}
	return fmt.Errorf("%q begins nothing: a line can begin with %s. Text needs a capital letter there",
		strings.TrimSpace(word)+":", headings)
}

// parseShows reads what the run must show: at the step's time, or in the end.
func (p *parser) parseShows(text string) error {
	if p.lesson.Schedule == nil {
		return errors.New("the schedule comes first")
	}
	c, err := parseCondition(text, p.lesson.Schedule, p.at)
	if err != nil {
		return err
	}
	shows := &p.lesson.Shows
	if s := p.lesson.lastStep(); s != nil {
		shows = &s.Shows
	}
	*shows = append(*shows, c)
	return nil
}

// lastStep is the latest one; nil before the first.
func (l *Lesson) lastStep() *Step {
	if len(l.Steps) == 0 {
		return nil
	}
	return l.Steps[len(l.Steps)-1]
}

func (p *parser) parseStep(at, text string) error {
	l := p.lesson
	t, err := time.ParseDuration(at)
	switch last := l.lastStep(); {
	case err != nil || t < 0:
		return fmt.Errorf("%q is no time: write it as 5s or 1m30s", at)
	case l.Schedule == nil || l.Task != nil:
		return errors.New("steps come after the schedule and before the task")
	case t > l.Schedule.Options.For:
		return fmt.Errorf("the run is over after %s", l.Schedule.Options.For)
	case last != nil && t < last.At:
		return fmt.Errorf("the step before it is at %s", last.At)
	}
	s := &Step{At: t}
	l.Steps, p.at = append(l.Steps, s), t
	return p.begin(&s.Text, text)
}

func (p *parser) parseOfStep(word, rest string) error {
	s := p.lesson.lastStep()
	if s == nil || p.lesson.Task != nil {
		return fmt.Errorf("%q belongs to a step, such as %q", word+":", "at 5s:")
	}
	switch {
	case word == "look":
		s.Look = firstClient.Replace(synonyms.Replace(strings.ToLower(rest)))
		return checkThing(s.Look, &p.lesson.Schedule.Options)
	case word == "question":
		return p.begin(&s.Question, rest)
	case s.Question == "":
		return fmt.Errorf("%q belongs to a question", word+":")
	case word != "because":
		s.Answers = append(s.Answers, &Answer{Right: word == "right"})
		return p.begin(&s.Answers[len(s.Answers)-1].Text, rest)
	case len(s.Answers) == 0:
		return errors.New("it belongs to an answer")
	}
	return p.begin(&s.Answers[len(s.Answers)-1].Because, rest)
}

// checkThing rejects a name that the web UI cannot point at.
func checkThing(name string, o *schedule.Options) error {
	switch name {
	case "producer", "consumer", "group", "timeline", "settings", "meters":
		return nil
	}
	if m := numbered.FindStringSubmatch(name); m != nil && m[1] != "member" {
		if n, err := strconv.Atoi(m[2]); err == nil && n <= countOf(m[1], o) {
			return nil
		}
	}
	return fmt.Errorf("the web UI has no %q: look at producer, consumer, group, timeline, "+
		"settings, meters or broker 1 to %d", name, o.Cluster.Brokers)
}

// firstClient is how a lesson may name the clients that the web UI calls producer and consumer.
var firstClient = strings.NewReplacer("producer 1", "producer", "consumer 1", "consumer")

func (s *Step) check() error {
	rights := 0
	for _, a := range s.Answers {
		if a.Because == "" {
			return fmt.Errorf("has an answer without %q: %s", "because:", a.Text)
		}
		if a.Right {
			rights++
		}
	}
	switch {
	case s.Text == "" && s.Question == "":
		return errors.New("has no text and no question")
	case s.Question != "" && (len(s.Answers) < 2 || rights == 0):
		return fmt.Errorf("has a question that needs two answers, and %q before one of them", "right:")
	}
	return nil
}
