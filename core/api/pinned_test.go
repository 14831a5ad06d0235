package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// logged reports whether node 1 emitted an event of any kind with that text.
func (c *cluster) logged(text string) bool {
	return slices.ContainsFunc(c.nodes[0].events, func(e event.Event) bool {
		return strings.Contains(e.Note, text)
	})
}

func TestHungConsumerLeavesTheRemoteCacheToOthers(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(6)
	idle := w.client().topic("idle", 1)
	w.memory = env.Memory{RemoteReads: 16 << 10, RecentBatches: 8 << 10} // blocks of two batches
	if err := w.restart(1); err != nil {
		t.Fatal(err)
	}
	w.clients[0] = w.client()
	w.until("it leads", func() bool { return w.isUp("t") })
	x, poll := w.client(), fetchRequest(11, "idle", [16]byte{}, 0, 0)
	poll.MaxWaitMillis = 300_000
	x.send(poll) // the later responses stay unsent behind it
	request := func(offset int) *kmsg.FetchRequest {
		req := fetchRequest(11, "t", [16]byte{}, 0, int64(offset))
		req.MaxBytes, req.MaxWaitMillis = 1, 500
		return req
	}
	for offset := range w.values {
		x.send(request(offset))
		w.wait(time.Second)
	}
	w.expectAll()
	if !w.logged("does not read its responses") {
		t.Errorf("the log does not name the consumer: %v", w.nodes[0].events)
	}
	w.client().produce(13, 1, "idle", idle, plain("x"))
	x.next(poll, 0)
	for offset := range w.values {
		resp := x.next(request(offset), int32(1+offset)).(*kmsg.FetchResponse)
		b, _, err := record.Parse(resp.Topics[0].Partitions[0].RecordBatches)
		if err != nil || !b.CheckCRC() || b.BaseOffset() != int64(offset) {
			t.Fatalf("the response for offset %d is wrong: %v", offset, err)
		}
	}
}
