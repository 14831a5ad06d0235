package serve

import (
	"testing"
	"time"
)

// TestSimulationRestsUntilSomethingIsDue also while the wall clock is ahead of it, as it always is.
func TestSimulationRestsUntilSomethingIsDue(t *testing.T) {
	second := time.Second
	behind := pace{speed: Wall, since: time.Now().Add(-second), lead: second} // a second is due at least
	for _, c := range []struct {
		name          string
		pace          pace
		next, awaited time.Duration
		rests         bool
	}{
		{"nothing happens for an hour", behind, time.Hour, 0, true},
		{"something is due", behind, second / 2, 0, false},
		{"a client waits for what happens soon", behind, second + second/2, time.Hour, false},
		{"manual time may pass, though nothing happens", pace{speed: Manual, base: second}, time.Hour, 0, false},
		{"manual time has passed", pace{speed: Manual}, second, 0, true},
	} {
		if got := c.pace.rests(0, c.next, c.awaited); got != c.rests {
			t.Errorf("%s: rests is %v", c.name, got)
		}
	}
}
