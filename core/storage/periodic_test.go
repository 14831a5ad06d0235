package storage

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

func TestCleanerCompactsAfterEachBackoffOnlyAboveTheDirtyRatio(t *testing.T) {
	n := newNode(t, 1)
	m := n.openManager()
	l := n.create(m, event.Partition{Topic: "t"}, 1)
	c := compactConfig()
	c.MinCleanableRatio = million * 6 / 10
	l.SetConfig(c)
	cfg := DefaultCleanerConfig()
	cfg.Backoff = time.Second
	defer NewCleaner(m, cfg).Stop()
	// The segments have the same size, and each compaction leaves one. The next segment makes half
	// of the log dirty, and the one after it two thirds.
	for i, want := range []int64{1, 1, 3, 3, 5} {
		n.put(l, put("a", "1"))
		n.roll(l)
		n.pass(1100)
		if l.cleaned != want {
			t.Fatalf("%d segments are compacted up to %d, want %d", i+1, l.cleaned, want)
		}
	}
}
