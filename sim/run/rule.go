package run

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/labrule"
)

// What became of a student's rule: see package labrule.
type (
	RuleReport = labrule.Report
	RuleCall   = labrule.Call
	RuleRecord = labrule.Record
)

// startRule reports whether the run can begin: the schedule has no rule, or its code compiles.
func (r *run) startRule() bool {
	if !r.schedule.Options.Rule.On() {
		return true
	}
	r.rule = labrule.New(&r.schedule.Options, r.cluster, r.Report)
	r.rule.Called = r.options.Called
	return !r.rule.HasFailed()
}

func (r *run) onAcknowledged(producer int, broker int32, p event.Partition, first int64, n int) {
	if r.rule != nil {
		r.rule.Acknowledged(producer, broker, p, first, n)
	}
}

func (r *run) finishRule() {
	if r.rule != nil {
		r.result.Rule, r.result.Lost = r.rule.Report(len(r.result.Violations) > 0), r.rule.Lost()
	}
}
