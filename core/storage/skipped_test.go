package storage

import "testing"

func TestASkippedBatchHoldsTombstonesOnlyWhileTheLogHasOne(t *testing.T) {
	var s skipped
	s.add(10)
	s.add(30)
	for _, c := range []struct{ start, want int64 }{{0, 10}, {20, 20}, {31, 100}} {
		if s.dropBelow(c.start); s.bound(100) != c.want {
			t.Errorf("a log from %d on is cleaned up to %d, want %d", c.start, s.bound(100), c.want)
		}
	}
}
