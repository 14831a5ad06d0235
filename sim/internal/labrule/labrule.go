// Package labrule runs a student's code in place of the core's rules, and checks such a run.
//
// The simulator's checkers know Kafka's rules, so they would fail a correct rule that differs.
// This package checks only that committed records and committed metadata survive. Liveness is
// checked as in every run.
package labrule

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/base/sandbox"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The names in a violation. A mistake in the code has Name as its promise, too.
const (
	Name = "rule"

	durability   = "P1"
	completeness = "P4"
	liveness     = "P9"
)

// Report is what became of the rule in a run.
type Report struct {
	Calls int            `json:"calls"`
	Call  *Call          `json:"call,omitempty"` // that went wrong
	Lost  *Record        `json:"lost,omitempty"` // the first one
	Error *sandbox.Error `json:"error,omitempty"`
}

// Call is one call of a student's function.
type Call struct {
	At       scheduler.Instant `json:"at"` // ns since the run began
	Host     string            `json:"host"`
	Function string            `json:"function"`
	Args     []Arg             `json:"args"`
	Result   string            `json:"result"` // empty if the call failed
	Line     int               `json:"line"`
	Printed  []string          `json:"printed,omitempty"`
}

// Arg is an argument of a call: a number, an object, or a list of objects.
type Arg struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
}

// Record is a record that was lost.
type Record struct {
	Partition string `json:"partition"`
	Offset    int64  `json:"offset"`
	Epoch     int32  `json:"epoch"`
	Text      string `json:"text"` // a sentence about its loss
}

// Text is the argument as the student's code would print it.
func (a Arg) Text() string { return asStarlark.Replace(string(a.Value)) }

var asStarlark = strings.NewReplacer(`"`, "", ":", "=", ",", ", ", "true", "True", "false", "False")

func (c *Call) String() string {
	args := make([]string, len(c.Args))
	for i, a := range c.Args {
		args[i] = a.Name + "=" + a.Text()
	}
	text := fmt.Sprintf("%s called %s(%s) at %s",
		c.Host, c.Function, strings.Join(args, ", "), judge.Seconds(c.At))
	if c.Result != "" {
		text += fmt.Sprintf(", and line %d returned %s", c.Line, c.Result)
	}
	return text
}

// Runner is a student's code in one run.
type Runner struct {
	Called func(*Call) // sees each call; may be nil

	options *schedule.Options
	cluster *cluster.Cluster
	violate func(judge.Violation)
	program *sandbox.Program

	report     Report
	hasFailed  bool
	last       *Call
	partitions map[event.Partition]*partition
	quorum     quorum
	elections  map[int32]election // by broker: the last call that chose it
	votes      map[int32]*Call    // by candidate: the last call that granted it a vote
	repeats    map[int32]repeat   // by follower
}

// New compiles a schedule's code, and has the cluster's nodes call it. It reports a mistake in the
// code as a violation.
func New(o *schedule.Options, c *cluster.Cluster, violate func(judge.Violation)) *Runner {
	r := &Runner{
		options: o, cluster: c, violate: violate,
		partitions: map[event.Partition]*partition{}, elections: map[int32]election{},
		votes: map[int32]*Call{}, repeats: map[int32]repeat{},
	}
	var err *sandbox.Error
	if r.program, err = compile(o.Rule.Code); err != nil {
		r.reject(nil, err)
		return r
	}
	c.ReplaceRules(r.rulesOf)
	return r
}

// HasFailed reports whether the runner has reported a violation.
func (r *Runner) HasFailed() bool { return r.hasFailed }

// Report is the outcome at the end of a run. If the run has failed for a reason that the runner
// does not know, the last call is the best guess: it has left the cluster as it is.
func (r *Runner) Report(runHasFailed bool) *Report {
	report := r.report
	if runHasFailed && !r.hasFailed {
		report.Call, report.Lost = r.last, nil
	}
	return &report
}

// fail reports the run's first violation.
func (r *Runner) fail(promise, text string, call *Call) {
	if r.hasFailed {
		return
	}
	r.hasFailed, r.report.Call = true, call
	v := judge.Violation{
		Promise: promise, Checker: Name, Text: promise + " broken: " + text, T: r.cluster.World.Now(),
	}
	if call != nil {
		v.FirstCause = call.String()
	}
	r.violate(v)
}

// reject reports a mistake in the code.
func (r *Runner) reject(call *Call, err *sandbox.Error) {
	if !r.hasFailed {
		r.report.Error, r.report.Lost = err, nil
		r.fail(Name, err.Error(), call)
	}
}
