package storage

import (
	"fmt"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

func TestCleanerWaitsForAConfirmedClock(t *testing.T) {
	n := newNode(t, 1)
	m := n.openManager()
	l := n.create(m, event.Partition{Topic: "t"}, 1)
	l.SetConfig(compactConfig())
	n.put(l, put("a", "1"), put("a", "2"))
	n.roll(l)
	n.put(l, put("z", "1"))
	cfg, isConfirmed := DefaultCleanerConfig(), false
	cfg.Backoff, l.env.IsClockConfirmed = time.Second, func() bool { return isConfirmed }
	defer NewCleaner(m, cfg).Stop()
	for _, want := range []string{"[0:a=1 1:a=2 2:z=1]", "[1:a=2 2:z=1]"} {
		n.pass(5000)
		if got := fmt.Sprint(n.records(l)); got != want {
			t.Errorf("confirmed %t: the log has %s, want %s", isConfirmed, got, want)
		}
		isConfirmed = true
	}
}
