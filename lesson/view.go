package lesson

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
)

// View is a lesson as a page shows it: what its texts say of the run is filled in.
type View struct {
	ID       string     `json:"id"`
	Title    string     `json:"title"`
	Claim    string     `json:"claim"`
	Schedule string     `json:"schedule"` // text
	Steps    []StepView `json:"steps"`
	Task     *TaskView  `json:"task"` // null if it has none
	Rule     string     `json:"rule"` // a sentence that names the election rule
}

// StepView is a step. Texts are paragraphs.
type StepView struct {
	At       float64      `json:"at"` // seconds
	Look     string       `json:"look"`
	Text     []string     `json:"text"`
	Question string       `json:"question"`
	Answers  []AnswerView `json:"answers"`
}

// AnswerView is an answer to a step's question.
type AnswerView struct {
	Text    string `json:"text"`
	Right   bool   `json:"right"`
	Because string `json:"because"`
}

// TaskView is a task without its solution.
type TaskView struct {
	Text     []string      `json:"text"`
	Hint     string        `json:"hint"`
	Schedule string        `json:"schedule"` // with which a student begins
	Faults   bool          `json:"faults"`   // whether faults may be changed
	Settings []SettingView `json:"settings"` // that may be changed
}

// SettingView is a setting and what it is at first.
type SettingView struct {
	Verb  string `json:"verb"`
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Open finds a lesson by its number or name, or reads its text.
func Open(nameOrText string) (*Lesson, error) {
	if strings.ContainsAny(nameOrText, "\r\n") {
		return Parse("lesson", nameOrText)
	}
	if l := Find(nameOrText); l != nil {
		return l, nil
	}
	return nil, fmt.Errorf("there is no lesson %q", nameOrText)
}

// View runs the lesson and fills in its texts.
func (l *Lesson) View(limit Limit) (*View, error) {
	p, err := l.Play(limit)
	if err != nil {
		return nil, err
	}
	if len(p.Wrong) > 0 {
		return nil, fmt.Errorf("its run contradicts its text: %s", strings.Join(p.Wrong, "; "))
	}
	v := &View{ID: l.ID, Title: l.Title, Claim: p.Fill(l.Claim, atEnd), Schedule: l.Schedule.String()}
	v.Rule = electionrule.Describe(l.ElectionRule())
	for _, s := range l.Steps {
		v.Steps = append(v.Steps, p.viewStep(s))
	}
	if l.Task != nil {
		v.Task = l.viewTask()
	}
	return v, nil
}

func (p *Played) viewStep(s *Step) StepView {
	v := StepView{
		At: s.At.Seconds(), Look: s.Look, Text: p.paragraphs(s.Text, s.At),
		Question: p.Fill(s.Question, s.At), Answers: []AnswerView{},
	}
	for _, a := range s.Answers {
		v.Answers = append(v.Answers, AnswerView{p.Fill(a.Text, s.At), a.Right, p.Fill(a.Because, s.At)})
	}
	return v
}

func (p *Played) paragraphs(text string, at time.Duration) []string {
	if text == "" {
		return []string{}
	}
	return strings.Split(p.Fill(text, at), "\n\n")
}

func (l *Lesson) viewTask() *TaskView {
	begin := l.Begin(l.Schedule.Seed)
	v := &TaskView{
		Text: strings.Split(l.Task.Text, "\n\n"), Hint: l.Task.Hint, Schedule: begin.String(),
		Faults: l.Task.HasFaults(), Settings: []SettingView{},
	}
	for _, c := range l.Task.Change {
		for _, line := range optionLines(begin) {
			words := strings.Fields(line)
			if value, ok := keysOf(words)[c.Key]; ok && words[0] == c.Verb {
				v.Settings = append(v.Settings, SettingView{c.Verb, c.Key, value})
				break // the other lines of the kind are changed with it
			}
		}
	}
	return v
}
