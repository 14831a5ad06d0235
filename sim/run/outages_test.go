package run

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim/schedule"
)

// After the goal, the sentry secretly loses a broker for 2 s.
func TestA18FiresOnlyWithTheSettingsOfP15(t *testing.T) {
	for model, want := range map[electionrule.Model]Verdict{"lockstepd": Violated, "kafka": Passed} {
		s := schedule.FailureCase{Topology: "separate", Way: "crash", Place: "n1"}.Schedule(1)
		s.Options.Properties = append(s.Options.Properties, model.Properties()...)
		r := Run(s, RunOptions{lie: secretly(func(r *run) {
			r.cluster.Net.Clog("n2", schedule.Sentry)
			r.world.After(2*time.Second, func() { r.cluster.Net.Unclog("n2", schedule.Sentry) })
		})})
		if r.Verdict() != want || want == Violated && !strings.Contains(r.Reason(), "keep working") {
			t.Errorf("%s: %s %s", model, r.Verdict(), r.Reason())
		}
		if write := r.Outages.Operations[0]; write.Flaps == 0 {
			t.Errorf("%s: %+v", model, write)
		}
	}
}

func TestDrawnFailuresHaveTheSettingsOfP15(t *testing.T) {
	for seed := range uint64(6) {
		v := schedule.Variant{Kind: "single-failure", Safe: seed%2 == 0}
		if r := Run(v.Draw(seed), RunOptions{}); r.Stats.Compared["A18"] == 0 {
			t.Errorf("seed %d%s: A18 compared nothing: %s", seed, v.Flags(), r.Reason())
		}
	}
}
