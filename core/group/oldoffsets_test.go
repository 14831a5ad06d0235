package group

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

func keepingWorld(t *testing.T) *world {
	w := newWorld(t, func(c *Config) { c.KeepsOffsets, c.RetentionCheckInterval = true, time.Hour })
	w.setTopic("t", 1)
	return w
}

func TestOldOffsetsExpireOnlyForMemoryAndTheOldestFirst(t *testing.T) {
	w := keepingWorld(t)
	w.commitToT("c", 1)
	limit := keptPart * w.machine.weighOffsets() * 5 / 2 // two offsets may always stay
	other := w.limitState(limit).Main(statelimit.Producers)
	fill := func(bytes int64) { other.Watch(func() int64 { return bytes }) }
	expect := func(want ...string) {
		t.Helper()
		w.pass(3 * time.Hour)
		if got := sortedKeys(w.machine.groups); !slices.Equal(got, want) {
			t.Errorf("the groups are %v, want %v", got, want)
		}
	}
	for _, group := range []string{"c", "a", "b"} {
		w.commitToT(group, 1)
		w.pass(10 * 24 * time.Hour)
	}
	w.commitToT("young", 1)
	expect("a", "b", "c", "young")

	fill(limit/2 - w.machine.weighOffsets())
	expect("a", "b", "young")
	isReport := func(e event.Event) bool {
		return e.Kind == event.OffsetsExpired && e.Group == "c" && e.Len == 1
	}
	if !slices.ContainsFunc(w.events, isReport) {
		t.Error("no event reports the expiry")
	}

	fill(limit)
	expect("b", "young")
}

func TestAnOffsetWithItsOwnRetentionIsNotKept(t *testing.T) {
	w := keepingWorld(t)
	req := commitRequest("", -1, 1)
	req.Version, req.RetentionTimeMillis = 4, 1000
	w.fails("commit", w.commitOffset(req), nil)
	w.pass(2 * time.Hour)
	w.expectStored()
}
