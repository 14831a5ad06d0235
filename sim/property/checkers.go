package property

import (
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"pgregory.net/rapid"
)

// CheckWith is Check with custom checkers. The schedule in a fail file names them. The test also
// fails if a checker compared nothing in all schedules.
func CheckWith(t rapid.TB, length time.Duration, checkers ...sim.Checker) {
	t.Helper()
	schedules := rapid.Map(Schedule(length), func(s *sim.Schedule) *sim.Schedule {
		return sim.WithCheckers(s, checkers...)
	})
	var sum sim.Stats
	passed, inconclusive := 0, ""
	rapid.Check(t, func(t *rapid.T) {
		r := sim.Run(schedules.Draw(t, "schedule"), sim.RunOptions{})
		sum.Add(&r.Stats)
		switch r.Verdict() {
		case sim.Passed:
			passed++
		case sim.Inconclusive:
			inconclusive = r.Reason()
		case sim.Violated:
			t.Fatalf("%s: %s\nchecker: %s",
				r.Verdict(), r.Reason(), judge.Describe(r.Violations[0].Checker))
		default:
			t.Fatalf("%s: %s", r.Verdict(), r.Reason())
		}
	})
	if !t.Failed() && passed == 0 && inconclusive != "" {
		t.Errorf("every schedule was inconclusive; the last one: %s", inconclusive)
	}
	for _, c := range checkers {
		if !t.Failed() && sum.Compared[c.Name] == 0 {
			t.Errorf("checker %s compared nothing: no schedule made it call Expect", c.Name)
		}
	}
}
