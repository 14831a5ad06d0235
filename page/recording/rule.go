package recording

import "github.com/lockstep/lockstep/sim/run"

// Rule is a student's code, and what became of it in the run.
type Rule struct {
	Lab   string          `json:"lab"`
	Task  int64           `json:"task"`
	Code  string          `json:"code"`
	Calls int             `json:"calls"`
	Call  *Call           `json:"call,omitempty"` // that went wrong
	Lost  *run.RuleRecord `json:"lost,omitempty"`
}

// Call is a call of the student's code.
type Call struct {
	run.RuleCall
	At int64 `json:"at"` // µs on the clients' clock; it hides the call's own time
}

func (r *recorder) addRule(result *run.Result) {
	o, report := &r.schedule.Options.Rule, result.Rule
	if report == nil {
		return
	}
	r.out.Rule = &Rule{Lab: o.Lab, Task: o.Task, Code: o.Code, Calls: report.Calls, Lost: report.Lost}
	if c := report.Call; c != nil {
		r.out.Rule.Call = &Call{*c, micros(c.At) - micros(r.began)}
	}
}
