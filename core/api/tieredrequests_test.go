package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simstore"
)

func TestSlowTransfersOutlastTheRequestTimeout(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.bucket.Inject(simstore.Fault{Kind: simstore.Trickle, BytesPerSecond: 1000})
	var slow simstore.Ops
	w.bucket.ObserveCalls(func(c simstore.Call) {
		if c.Err != nil {
			t.Fatalf("%+v", c)
		}
		if w.world.Now().Sub(c.Began) > 2*time.Second {
			slow |= c.Op
		}
	})
	w.fill(1)
	w.expectAll()
	if slow != simstore.OpPut|simstore.OpGet {
		t.Errorf("the operations %b were slow", slow)
	}
}

func TestSingle503RepeatsOneRequest(t *testing.T) {
	w := newTieredWorld(t, 1)
	throttle := simstore.Fault{Kind: simstore.Unavailable, Ops: simstore.OpPut}
	uploads, failures := 0, 0
	w.bucket.ObserveCalls(func(c simstore.Call) {
		if c.Err != nil {
			failures++
			w.bucket.HealAll()
		} else if c.Op == simstore.OpPut && strings.HasSuffix(c.Key, ".log") {
			uploads++
			w.bucket.Inject(throttle)
		}
	})
	w.fill(2)
	if n := w.nodes[0]; uploads != 2 || failures != 2 || n.count(event.RemoteStoreFailing) > 0 {
		t.Errorf("%d uploads, %d failures, %v", uploads, failures, n.remoteEvents)
	}
}

func TestRequestsWaitBehindARemoteLookupUntilTheConnectionCloses(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	x, log := w.client(), w.log(w.leaderNode())
	x.send(listOffset(11, 5))
	x.send(listOffset(11, 6))
	x.send(produceRequest(13, 1, "t", w.topicID, 0, plain("a")))
	if w.wait(200 * time.Millisecond); log.LogEndOffset() != 10 {
		t.Fatalf("the produce has overtaken the lookup: the log ends at %d", log.LogEndOffset())
	}
	x.loop.After(0, func() { x.conn.Close() })
	if w.wait(200 * time.Millisecond); log.LogEndOffset() != 11 {
		t.Errorf("the produce still waits: the log ends at %d", log.LogEndOffset())
	}
}
