package lesson

import (
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim/schedule"
)

// withRule returns a lesson's or a student's schedule with Apache Kafka's election rule, unless the
// schedule names a rule: lessons teach Kafka.
func withRule(s *schedule.Schedule) *schedule.Schedule {
	with := *s
	with.Options.Properties = electionrule.With(s.Options.Properties, "")
	return &with
}

// ElectionRule is the unclean.recovery.rule of the lesson's runs.
func (l *Lesson) ElectionRule() string { return electionrule.Of(l.Schedule.Options.Properties) }
