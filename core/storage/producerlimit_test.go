package storage

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/internal/statelimit"
)

func TestARestartDoesNotLoadTheProducersThatHaveExpired(t *testing.T) {
	n := newNode(t, 1)
	n.env.State = statelimit.NewLedger(n.loop, n, 64<<10)
	n.env.IsClockConfirmed = func() bool { return false } // so the start itself expires none
	c := DefaultLogConfig()
	c.ProducerIDExpirationMs = time.Minute.Milliseconds()
	l := n.open(n.options(c))
	write := func(first int64) {
		for id := first; id < first+100; id++ {
			n.append(l, producerBatch(0, 0, 1, 1, n.loop.UnixMilli(), id, 0, 0), 0)
		}
		l.SetHighWatermark(l.NextOffset())
	}
	expectAfter := func(d time.Duration, want int) {
		t.Helper()
		n.world.RunUntil(n.world.Now().Add(d))
		n.must("expire", l.DeleteOldSegments)
		n.world.RunUntil(n.world.Now().Add(time.Second))
		var replayed producers
		n.must("replay", func(done func(error)) {
			l.rebuilder.load(l.next, l.next, nil, func(p producers, err error) {
				replayed = p
				done(err)
			})
		})
		if len(l.Producers()) != want || len(replayed.states) != want {
			t.Fatalf("the log has %d producers, and a replay %d; want %d",
				len(l.Producers()), len(replayed.states), want)
		}
	}
	write(0)
	expectAfter(40*time.Second, 100)
	write(100)
	expectAfter(40*time.Second, 100) // the log rolls
	expectAfter(40*time.Second, 0)   // its active segment is empty
}
