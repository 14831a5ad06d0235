package api_test

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
)

func TestBrokerWithManySegmentsPostponesRolls(t *testing.T) {
	for _, isTiered := range []bool{false, true} {
		w := newTieredWorld(t, 1)
		if isTiered {
			w.set("local.retention.bytes=0")
		} else {
			w.set("remote.storage.enable=false", "remote.log.delete.on.disable=true")
		}
		w.memory = env.Memory{Segments: 20}
		if err := w.restart(1); err != nil {
			t.Fatal(err)
		}
		w.clients[0] = w.client()
		w.until("it leads", func() bool { return w.isUp("t") })
		w.set("segment.ms=1")
		segments := func() int {
			return len(w.logKeys()) + len(w.log(w.leaderNode()).Indexes(0, 1000))
		}
		for range 10 {
			w.append(10)
			w.wait(5 * time.Second)
		}
		before := segments()
		if before < 20 || before > 30 || !w.logged("memory.max.bytes allows 20") {
			t.Errorf("tiered %t: %d segments; %v", isTiered, before, w.nodes[0].events)
		}
		w.wait(5 * time.Minute)
		w.clients[0] = w.client()
		if w.append(2); !isTiered && segments() != before+1 {
			t.Errorf("%d segments after 5 minutes, want %d", segments(), before+1)
		}
		w.expectAll()
	}
}
