package property

import (
	"time"

	"github.com/lockstep/lockstep/sim"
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
	rapid.Check(t, func(t *rapid.T) {
		r := sim.Run(schedules.Draw(t, "schedule"), sim.RunOptions{})
		sum.Add(&r.Stats)
		if r.Verdict() == sim.Violated || r.Verdict() == sim.Broken {
			t.Fatalf("%s: %s", r.Verdict(), r.Reason())
		}
	})
	for _, c := range checkers {
		if !t.Failed() && sum.Compared[c.Name] == 0 {
			t.Errorf("checker %s compared nothing: no schedule made it call Expect", c.Name)
		}
	}
}
