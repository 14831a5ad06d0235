package dlq

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/scheduler"
)

// setClock is a loop of which only the time is used.
type setClock struct {
	scheduler.Loop
	now scheduler.Instant
}

func (c *setClock) Now() scheduler.Instant { return c.now }

func TestMetersOfGroupsWithoutDeadLettersAreFreed(t *testing.T) {
	clock := &setClock{}
	w := NewWriter(&env.Env{Loop: clock}, Needs{})
	w.meter("deleted").Records++
	for range 30 {
		clock.now = clock.now.Add(time.Hour)
		w.meter("active").Records++
	}
	if len(w.meters) != 1 {
		t.Errorf("%d meters are kept without a scrape", len(w.meters))
	}
	if all := w.Meters(); len(all) != 1 || all[0] != (Meter{Group: "active", Records: 30}) {
		t.Errorf("meters: %+v", all)
	}
	clock.now = clock.now.Add(meterExpiry)
	if all := w.Meters(); len(all) != 0 {
		t.Errorf("meters after a day: %+v", all)
	}
}
