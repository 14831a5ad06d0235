package storage

import (
	"strings"
	"testing"
)

// A full disk deletes old segments without waiting for a snapshot.
func TestATruncationForgetsNoProducerWhoseBatchesLeftWithoutASnapshot(t *testing.T) {
	for truncations := 1; truncations <= 2; truncations++ {
		n := newNode(t, 1)
		l := n.open(n.options(smallConfig()))
		now := n.loop.UnixMilli()
		n.append(l, producerBatch(0, 0, 1, 1400, now, 7, 0, 0), 0)
		for range 4 {
			n.append(l, batch(0, 0, 1, 100, now), 0)
		}
		n.must("flush", l.Flush)
		l.SetHighWatermark(2)
		l.AdvanceLogStart(1)
		n.must("retention", l.DeleteOldSegments)
		for _, name := range n.disk.Names() {
			if strings.HasSuffix(name, ".snapshot") {
				n.disk.Lose(name)
			}
		}
		n.must("truncate", func(done func(error)) {
			if truncations == 2 { // the second comes before the first has read the producers back
				l.TruncateTo(4, func(error) {})
			}
			l.TruncateTo(3, done)
		})
		n.append(l, producerBatch(0, 0, 1, 1400, now, 7, 0, 0), 1)
		if end := l.LogEndOffset(); end != 3 {
			t.Errorf("%d truncations: the retry is written again, and the log ends at %d", truncations, end)
		}
	}
}
