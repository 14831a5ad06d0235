package liveness

import (
	"fmt"
	"regexp"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// MaxExtensions is how many times a run gets its time to settle while it makes progress.
const MaxExtensions = 10

// Run is what Recovery needs of a run.
type Run interface {
	// Until runs the world until a condition holds, at most to end.
	Until(end scheduler.Instant, condition func() bool) (isReached, isInterrupted bool)
	// Progress grows while clients or brokers work off a backlog.
	Progress() int64
	// ExcusesDelay reports whether lost records explain why the cluster has not settled, and if
	// so, whether the run can continue. state describes what is missing.
	ExcusesDelay(state string) (isExcused, canContinue bool)
	// Unhealthy returns the brokers and partitions that the other checkers find unhealthy.
	Unhealthy() []judge.Violation
}

// Recovery requires a cluster without faults to become healthy, and its clients to finish.
type Recovery struct {
	Setting
	Run Run
}

// Await runs the world until ailment is empty, and reports whether the run can continue. P9 is
// broken if that takes longer than d. Members that copy records may have a long backlog, so the
// time starts again while they make progress. But they may copy the same records for ever after
// decisions about transactions were lost, so there is a limit.
func (r *Recovery) Await(d time.Duration, when string, ailment func() string) bool {
	last, since := "", r.World.Now()
	isHealthy := func() bool {
		if now := ailment(); now != last {
			last, since = now, r.World.Now()
		}
		return last == ""
	}
	isOver, isReached, work := false, false, int64(-1)
	for tries := 0; !isOver && r.Run.Progress() != work && tries < MaxExtensions; tries++ {
		work = r.Run.Progress()
		var isInterrupted bool
		isReached, isInterrupted = r.Run.Until(r.World.Now().Add(d), isHealthy)
		isOver = isReached || isInterrupted
	}
	check := r.Ledger.Compare(judge.LV)
	if isOver {
		return isReached
	}
	if isExcused, canContinue := r.Run.ExcusesDelay(when + ", " + last); isExcused {
		return canContinue
	}
	cause := fmt.Sprintf("%s, first at %s%s", last, judge.Seconds(since),
		whyStuck(last, r.Run.Unhealthy()))
	check.Fail("P9", cause, "%s, %s passed and %s", when, d, last)
	return false
}

var partitionIn = regexp.MustCompile(`\b[A-Za-z_][\w.-]*-\d+\b`)

// whyStuck returns, in brackets, the cause of the first finding that can explain an ailment. It is
// empty if there is none. The state of one partition does not explain that of another.
func whyStuck(ailment string, found []judge.Violation) string {
	ours := partitionIn.FindString(ailment)
	for _, v := range found {
		switch its := partitionIn.FindString(v.Text); {
		case its == "" || its == ours:
			return " (" + v.FirstCause + ")"
		case ours == "":
			return " (" + its + ": " + v.FirstCause + ")"
		}
	}
	return ""
}
