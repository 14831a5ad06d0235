package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startWithMemory starts one node whose core has these limits.
func startWithMemory(t *testing.T, m env.Memory) *cluster {
	c := start(t, 1)
	c.memory = m
	if err := c.restart(1); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestFetchMaxBytesBoundsAResponse(t *testing.T) {
	x := start(t, 1, "fetch.max.bytes=2500").client()
	id := x.topic("t", 1)
	for _, size := range []int{1000, 1000, 1000, 5000} {
		x.produce(9, 1, "t", id, plain(strings.Repeat("x", size)))
	}
	for offset, want := range map[int64]int{0: 2, 3: 5} { // kB; the first batch may be larger
		resp := ask[*kmsg.FetchResponse](x, fetchRequest(13, "t", id, 0, offset))
		if got := len(resp.Topics[0].Partitions[0].RecordBatches); got/1000 != want {
			t.Errorf("from offset %d: %d bytes, want %d kB", offset, got, want)
		}
	}
}

func TestPollsWaitOnlyWithinTheirShare(t *testing.T) {
	c := startWithMemory(t, env.Memory{WaitingPolls: 100 << 10})
	id := c.client().topic("t", 1)
	req := fetchRequest(13, "t", id, 0, 0)
	req.MinBytes, req.MaxWaitMillis = 1, 60_000
	for range 2 { // the second round finds the share empty again
		var consumers []*client
		for range 100 {
			consumers = append(consumers, c.client())
		}
		for _, x := range consumers {
			x.send(req)
		}
		waitingAfter := func(d time.Duration) (n int) {
			c.wait(d)
			for _, x := range consumers {
				n += 1 - len(x.frames)
			}
			return n
		}
		short, long := waitingAfter(300*time.Millisecond), waitingAfter(5*time.Second)
		if short < 25 || short > 50 || long < 6 || long > 12 || waitingAfter(time.Minute) != 0 {
			t.Errorf("%d polls of 2 to 4 KiB waited briefly and %d long", short, long)
		}
	}
}

func TestConsumersDoNotTakeTheFetchSessionsOfFollowers(t *testing.T) {
	x := startWithMemory(t, env.Memory{FetchSessions: 100 << 10}).client()
	id := x.topic("t", 1)
	req := fetchRequest(15, "t", id, 0, 0)
	req.SessionEpoch = 0
	sessions := 0
	for ask[*kmsg.FetchResponse](x, req).SessionID != 0 {
		sessions++
	}
	if sessions == 0 || sessions > 200 {
		t.Errorf("consumers got %d sessions", sessions)
	}
	req.ReplicaState.ID = 2
	if ask[*kmsg.FetchResponse](x, req).SessionID == 0 {
		t.Error("a follower got no session")
	}
}

func TestFetchSessionKeepsNoOverlongTopicName(t *testing.T) {
	x := start(t, 1).client()
	for length, isKept := range map[int]bool{249: true, 30_000: false} {
		req := fetchRequest(12, strings.Repeat("x", length), [16]byte{}, 0, 0)
		req.SessionEpoch = 0
		if id := ask[*kmsg.FetchResponse](x, req).SessionID; (id != 0) != isKept {
			t.Errorf("a name of %d bytes got session %d", length, id)
		}
	}
}

func TestShareSessionsFollowTheMemoryBudget(t *testing.T) {
	x := quickShares(t, 1)
	x.memory = env.Memory{FetchSessions: 100 << 10}
	if err := x.restart(1); err != nil {
		t.Fatal(err)
	}
	x = x.beside(1, clientPort)
	for partitions, want := range map[int]*kerr.Error{200: nil, 201: kerr.ShareSessionLimitReached} {
		req := shared(0, "s", [16]byte{1})
		req.Topics[0].Partitions = make([]kmsg.ShareFetchRequestTopicPartition, partitions)
		for i := range req.Topics[0].Partitions {
			req.Topics[0].Partitions[i].Partition = int32(i)
		}
		x.code("open", ask[*kmsg.ShareFetchResponse](x, req).ErrorCode, want)
	}
}

func TestLongGroupIDsCountTowardTheLimitOfShareSessions(t *testing.T) {
	x := quickShares(t, 1)
	x.memory = env.Memory{FetchSessions: 100 << 10}
	if err := x.restart(1); err != nil {
		t.Fatal(err)
	}
	x = x.beside(1, clientPort)
	for i, want := range []*kerr.Error{nil, kerr.ShareSessionLimitReached} {
		req := shared(0, strings.Repeat("s", 30_000+i), [16]byte{1})
		x.code("open", ask[*kmsg.ShareFetchResponse](x, req).ErrorCode, want)
	}
}
