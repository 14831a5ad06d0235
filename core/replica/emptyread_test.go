package replica

import (
	"slices"
	"testing"
	"time"
)

func TestAFetchWaitsIfTheLogEndsWithAGap(t *testing.T) {
	c := newCluster(t, 1, nil)
	a := c.nodes[1]
	c.mustProduce(a, acksAll, "m1")
	log := a.partition().Log()
	afterGap := batch("truncated")
	afterGap.SetBaseOffset(5)
	afterGap.SetLeaderEpoch(a.partition().LeaderEpoch())
	a.loop.Post(func() {
		if _, err := log.AppendAsFollower(afterGap, nil, ignoreResult); err != nil {
			t.Error(err)
		}
		log.TruncateTo(3, ignoreResult)
	})
	c.until("the gap is committed", func() bool { return a.hw() == 3 })

	params := FetchParams{ReplicaID: -1, MinBytes: 1, MaxWait: time.Second, MaxBytes: 1 << 20}
	if r := c.mustFetch(a, params, NewFetchEntry(tp, 1, 1<<20)); len(r.values) > 0 {
		t.Fatalf("the gap has %v", r.values)
	}
	waiting := a.fetch(params, NewFetchEntry(tp, 1, 1<<20))
	if got := c.consume(a, 0); !slices.Equal(got, []string{"m1"}) {
		t.Errorf("a fetch before the gap got %v", got)
	}
	if c.run(50 * time.Millisecond); waiting.done {
		t.Fatal("the second fetch has not waited")
	}
	c.mustProduce(a, acksAll, "m2")
	if c.run(20 * time.Millisecond); !slices.Equal(waiting.values, []string{"m2"}) {
		t.Errorf("after a write the fetch has %+v", waiting)
	}
}
