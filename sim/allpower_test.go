package sim

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// P2 is checked only if seeds have a topic that it covers, and take the power of all its replicas.
func TestDefaultSeedsLoseAllPowerWithFlushMessages(t *testing.T) {
	const seeds, want = 1000, 3
	isBlackout := func(f Fault) bool { return f.Kind == Blackout }
	reached := 0
	for seed := uint64(1); seed <= seeds && reached < want; seed++ {
		s := Draw(seed)
		isDurable := func(t schedule.TopicOptions) bool {
			return s.Options.IsSafe() && s.Options.FlushesEveryAppend(&t)
		}
		if !slices.ContainsFunc(s.Options.Topics, isDurable) ||
			!slices.ContainsFunc(s.Faults, isBlackout) {
			continue
		}
		lost, most := map[scheduler.Instant]int{}, 0
		r := Run(s, RunOptions{Trace: trace.TracerFunc(func(e *trace.Entry) {
			if e.Kind == "lost-power" {
				lost[e.T]++
				most = max(most, lost[e.T])
			}
		})})
		if len(r.Violations) > 0 {
			t.Errorf("seed %d: %s", seed, r.Reason())
		}
		machines := s.Options.Cluster.Brokers
		if !s.Options.Cluster.Combined {
			machines += s.Options.Cluster.Voters
		}
		if most >= machines && r.Verdict() == Passed && r.Stats.Acked > 0 {
			t.Logf("seed %d: %d machines lost power at once", seed, most)
			reached++
		}
	}
	if reached < want {
		t.Errorf("%d of %d seeds lose all power with flush.messages=1, want %d", reached, seeds, want)
	}
}
