package history

import (
	"testing"

	"github.com/lockstep/lockstep/scheduler"
)

func TestTheGrowthOfTheUnseenIsThinnedOut(t *testing.T) {
	var u unseen
	for i := range 100_000 {
		u.records++
		u.sample(scheduler.Instant(i) * 1e6)
	}
	if len(u.samples) > mostSamples || u.samples[0].Records != 1 {
		t.Errorf("%d samples", len(u.samples))
	}
	for i := 1; i < len(u.samples); i++ {
		if u.samples[i].T < u.samples[i-1].T+u.step/2 {
			t.Errorf("samples at %v and %v", u.samples[i-1].T, u.samples[i].T)
		}
	}
}
