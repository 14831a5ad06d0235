package storage

import "testing"

func TestAChangeOfTheLogEndsTheJobsThatNeedMore(t *testing.T) {
	const none = steadyLog + 1
	for _, c := range []struct {
		name   string
		ends   need // and all higher levels
		change func(s *failureScene)
	}{
		{"roll", none, func(s *failureScene) { s.log.roller.roll() }},
		{"truncation", samePositions, func(s *failureScene) { s.log.TruncateTo(7, ignoreError) }},
		{"failure", samePositions, func(s *failureScene) { s.m.Fail(s.dirs[0], ErrCorrupt) }},
		{"deletion", samePositions, func(s *failureScene) { s.log.Delete(ignoreError) }},
		{"deletion of the segment", samePositions, func(s *failureScene) {
			s.log.AdvanceLogStart(4)
			s.must("retention", s.log.DeleteOldSegments)
		}},
		{"start of Close", openLog, func(s *failureScene) { s.log.Close(ignoreError) }},
		{"move", stablePaths, func(s *failureScene) { s.log.moving = true }},
		{"rebuild of the producers", steadyLog, func(s *failureScene) { s.log.rebuilder.isRunning = true }},
	} {
		s := newFailureScene(t)
		var jobs []job
		for needs := range none {
			jobs = append(jobs, newJob(s.log, s.log.segments.first(), needs))
		}
		c.change(s)
		for _, j := range jobs {
			if want := j.needs >= c.ends; j.isStale() != want {
				t.Errorf("%s: a job of level %d is stale: %t, want %t", c.name, j.needs, !want, want)
			}
		}
	}
}
