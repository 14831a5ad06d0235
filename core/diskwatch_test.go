package core

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
)

type oldestCall uint64

func (c *oldestCall) OldestCall() (uint64, string, string) { return uint64(*c), "fsync", "a.log" }

func TestOnlyAnOperationThatHoldsUpALogCountsAsAWait(t *testing.T) {
	for _, c := range []struct {
		name            string
		callStep        oldestCall
		waits           bool
		progressStep    int64
		waited, stalled time.Duration
	}{
		{"a hang", 0, true, 0, 9 * time.Second, 9 * time.Second},
		{"a background fsync", 0, false, 0, 0, 9 * time.Second},
		{"the same next to a busy log", 0, true, 1, time.Second, 9 * time.Second},
		{"a long queue, or a full disk", 1, true, 0, 0, 0},
	} {
		call, progress, waited := oldestCall(1), int64(0), time.Duration(0)
		w := &diskWatch{dir: &storage.LogDir{Path: "/d"}, disk: &call}
		for range 10 {
			call, progress = call+c.callStep, progress+c.progressStep
			waited = w.look(time.Second, func(_ *storage.LogDir, f func(event.Partition, int64)) {
				if c.waits {
					f(event.Partition{Topic: "t"}, progress)
				}
			})
		}
		if waited != c.waited || w.stalled != c.stalled {
			t.Errorf("%s: waited %s, stalled %s", c.name, waited, w.stalled)
		}
	}
}
