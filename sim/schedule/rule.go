package schedule

import "errors"

// RuleOptions is a student's code, which replaces rules of the core; see core/rules. The
// simulator then checks only what clients see.
type RuleOptions struct {
	Lab     string // the lab that the code answers; it has no effect on a run
	Task    int64  // the student's number in a class; it has no effect on a run
	MayLose bool   // a lost record is counted, and is no violation
	Code    string // in Starlark
}

// On reports whether the schedule has a rule.
func (r *RuleOptions) On() bool { return *r != RuleOptions{} }

func (r *RuleOptions) fields() []field {
	return []field{{"lab", &r.Lab}, {"task", &r.Task}, {"may.lose", &r.MayLose}, {"code", &r.Code}}
}

func (s *Schedule) checkRule() error {
	o := &s.Options
	switch {
	case !o.Rule.On():
		return nil
	case len(s.Checkers) > 0 || o.Live.On() || o.Cluster.IsRebuilt():
		return errors.New("a rule cannot be combined with a checker, live or node line")
	case len(o.Groups) > 0 || o.HasTransactions() || o.HasShares() || o.HasTier():
		return errors.New("a rule cannot be combined with groups, transactions or tiered storage")
	}
	return nil
}
