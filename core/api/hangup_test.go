package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// holdUp is a reason for which the later requests of a connection wait for seconds.
type holdUp struct {
	name, setting string
	begin         func(w *tieredWorld, x *client)
}

func slowLookup(w *tieredWorld, x *client) {
	w.fill(1)
	w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	x.send(listOffset(11, 5))
}

// slowPolls sends fetches that wait for 3 s.
func slowPolls(count int) func(*tieredWorld, *client) {
	return func(w *tieredWorld, x *client) {
		poll := fetchRequest(13, "idle", w.client().topic("idle", 1), 0, 0)
		poll.MaxWaitMillis = 3000
		for range count {
			x.send(poll)
		}
	}
}

func holdUps() []holdUp {
	const pipelining = "socket.request.pipelining.enable="
	return []holdUp{
		{"a remote lookup", pipelining + "true", slowLookup},
		{"too many requests", pipelining + "true", slowPolls(70)},
		{"no pipelining", pipelining + "false", slowPolls(1)},
		{"bytes in flight", pipelining + "true", func(w *tieredWorld, x *client) {
			large := produceRequest(13, 1, "other", w.client().topic("other", 1), 0,
				plain(strings.Repeat("x", 900_000)))
			slowLookup(w, x)
			for range 19 {
				x.send(large)
			}
		}},
		{"a quota", pipelining + "true", func(w *tieredWorld, x *client) {
			id := x.topic("other", 1)
			x.code("quota", x.setQuota("client-id=test", "producer_byte_rate", 10_000), nil)
			x.produce(13, 1, "other", id, plain(strings.Repeat("x", 150_000)))
		}},
	}
}

func (w *tieredWorld) end() int64 { return w.log(w.leaderNode()).LogEndOffset() }

func TestNoWriteTakesEffectAfterItsConnectionHasClosed(t *testing.T) {
	const writes = 100
	for _, h := range holdUps() {
		for _, acks := range []int16{0, 1} {
			w := newTieredWorld(t, 1, h.setting)
			x := w.client()
			h.begin(w, x)
			before := w.end()
			for range writes {
				x.send(produceRequest(13, acks, "t", w.topicID, 0, plain("old")))
			}
			w.wait(300 * time.Millisecond)
			if w.end() > before+1 {
				t.Fatalf("%s: the writes do not wait", h.name)
			}
			x.loop.After(0, x.conn.Close)
			w.wait(100 * time.Millisecond)
			atClose := w.end()
			w.bucket.HealAll()
			w.wait(time.Minute)
			if late := w.end() - atClose; late > 0 {
				t.Errorf("%s, acks=%d: %d writes were appended late", h.name, acks, late)
			}
			if lost := before + writes - w.end(); acks == 0 && lost > 0 {
				t.Errorf("%s: %d writes with acks=0 are lost", h.name, lost)
			}
		}
	}
}

func TestNoCommitTakesEffectAfterItsConnectionHasClosed(t *testing.T) {
	for _, h := range holdUps() {
		w := newTieredWorld(t, 1, h.setting)
		x, next := w.dial(w.client().awaitCoordinator(0, "g"), clientPort), w.client()
		h.begin(w, x)
		for range 100 {
			x.send(commitRequest(9, "t", w.topicID, 1, nil))
		}
		w.wait(300 * time.Millisecond)
		x.loop.After(0, x.conn.Close)
		w.wait(10 * time.Millisecond)
		w.code("commit", next.commit(9, "t", w.topicID, 2, nil).ErrorCode, nil)
		w.bucket.HealAll()
		w.wait(time.Minute)
		if got := next.fetchOffset(7, "t", w.topicID).offset; got != 2 {
			t.Errorf("%s: the committed offset is %d, want 2", h.name, got)
		}
	}
}

// The client's close is stuck behind full buffers, so the broker learns of it only by a response.
func TestWritesWaitForAResetAfterALongPause(t *testing.T) {
	for _, isClosed := range []bool{true, false} {
		w := newTieredWorld(t, 1, "socket.request.pipelining.enable=false")
		x := w.client()
		slowPolls(1)(w, x)
		for range 100 {
			x.send(produceRequest(13, 1, "t", w.topicID, 0, plain("old")))
		}
		w.until("the poll has its response", func() bool { return len(x.frames) > 0 })
		want := int64(100)
		if isClosed {
			x.loop.After(0, x.conn.Close)
			want = 0
		}
		if w.wait(time.Second); w.end() != want {
			t.Errorf("closed %t: %d writes were appended, want %d", isClosed, w.end(), want)
		}
	}
}

// Without a quorum, a request that names an unknown topic waits for a second.
func TestWritesBehindAParkedRequestBeginAtTheClose(t *testing.T) {
	c := start(t, 3, "auto.create.topics.enable=false")
	n := c.follower()
	c.client().assigned("t", n.id)
	x, observer := c.dial(n.id, clientPort), c.dial(n.id, clientPort)
	c.kill(c.nodes[n.id%3])
	c.kill(c.nodes[(n.id+1)%3])
	x.send(metadataOf("none"))
	x.send(produceRequest(9, 1, "t", [16]byte{}, 0, plain("old")))
	c.wait(100 * time.Millisecond)
	x.loop.After(0, x.conn.Close)
	c.wait(10 * time.Millisecond)
	resp := ask[*kmsg.ListOffsetsResponse](observer, listRequest("t", 0))
	if got := resp.Topics[0].Partitions[0].Offset; got != 1 {
		t.Errorf("the log ends at %d, want 1", got)
	}
}
