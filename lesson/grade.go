package lesson

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Grade is what became of a student's answer.
type Grade struct {
	Passed bool     `json:"passed"`
	Idle   bool     `json:"idle"` // nothing was changed, which is never a pass
	Digest string   `json:"digest,omitempty"`
	Why    []string `json:"why,omitempty"` // what is missing, in sentences
	Goals  []Goal   `json:"goals,omitempty"`
}

// Goal is one thing that a task wants, and what the run has shown of it.
type Goal struct {
	Goal string `json:"goal"`
	Is   string `json:"is"`
	Met  bool   `json:"met"`
}

// errNoTask is returned where there is nothing to grade.
var errNoTask = errors.New("the lesson has no task")

// Grade runs a student's schedule and looks whether it reaches the task's goals. An error says
// why it is no answer to this task, or could not be run to its end.
func (l *Lesson) Grade(s *schedule.Schedule, limit Limit) (g Grade, err error) {
	if l.Task == nil {
		return g, errNoTask
	}
	s = withRule(s)
	if err := l.Task.check(l.Begin(s.Seed), s); err != nil {
		return g, err
	}
	g.Idle = l.IsBegun(s)
	seen, err := limit.watch(s)
	if err != nil {
		return g, err
	}
	r := seen.Result
	g.Digest = r.Expected().Digest
	switch {
	case g.Idle:
		g.Why = append(g.Why, "nothing was changed")
	case r.Verdict() == run.Violated && !l.Task.HasFaults() && isOfSettings(r.Violations[0]):
		g.Why = append(g.Why, "the cluster or its clients do not work with these settings, so "+
			"choose less extreme values: "+withoutPromise(r.Violations[0]))
	case r.Verdict() == run.Violated: // a bug of the core, or more faults than its promises survive
		g.Why = append(g.Why, "the cluster violated a guarantee, please show this to your "+
			"teacher: "+r.Reason())
	case r.Verdict() == run.Inconclusive:
		g.Why = append(g.Why, "the run proves nothing: "+r.Reason())
	}
	for _, c := range l.Task.Goals {
		goal := Goal{c.String(), seen.Value(c.Fact).String(), c.Holds(seen)}
		g.Goals = append(g.Goals, goal)
		if !goal.Met {
			g.Why = append(g.Why, fmt.Sprintf("the goal is %s, and it is %s", goal.Goal, goal.Is))
		}
	}
	g.Passed = len(g.Why) == 0
	return g, nil
}

// isOfSettings reports whether extreme settings explain a violation: the run did not settle in its
// time, or a broker has rejected a client's timeout.
func isOfSettings(v run.Violation) bool {
	return v.Promise == "P9" || strings.Contains(v.Text, "INVALID_TRANSACTION_TIMEOUT") ||
		strings.Contains(v.Text, "INVALID_SESSION_TIMEOUT")
}

func withoutPromise(v run.Violation) string {
	return strings.TrimPrefix(v.Text, v.Promise+" broken: ")
}
