package api_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A fetch waits for a second, and three writes follow it on its connection. Those with acks=0 have
// no response that could let the next one in, and their producer may disconnect at once.
func TestWithoutPipeliningARequestWaitsForThePreviousResponse(t *testing.T) {
	for _, test := range []struct {
		pipelining  string
		disconnects bool
		earlyEnd    int64
	}{{"true", false, 3}, {"false", false, 0}, {"false", true, 3}} {
		c := start(t, 1, "socket.request.pipelining.enable="+test.pipelining)
		x, observer := c.client(), c.client()
		x.topic("idle", 1)
		id := x.topic("t", 1)
		expectEnd := func(want int64) {
			t.Helper()
			resp := ask[*kmsg.ListOffsetsResponse](observer, listRequest("t", 0))
			if got := resp.Topics[0].Partitions[0].Offset; got != want {
				t.Fatalf("%+v: the log ends at %d, want %d", test, got, want)
			}
		}
		fetch := kmsg.NewPtrFetchRequest()
		fetch.Version, fetch.MaxWaitMillis, fetch.MinBytes = 11, 1000, 1
		fetch.Topics = []kmsg.FetchRequestTopic{{
			Topic:      "idle",
			Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()},
		}}
		x = c.client()
		x.send(fetch)
		last := produceRequest(9, 1, "t", id, 0, plain("c"))
		x.send(produceRequest(9, 0, "t", id, 0, plain("a")))
		x.send(produceRequest(9, 0, "t", id, 0, plain("b")))
		x.send(last)
		c.wait(100 * time.Millisecond)
		if test.disconnects {
			x.loop.After(0, x.conn.Close)
		}
		c.wait(100 * time.Millisecond)
		expectEnd(test.earlyEnd)
		c.wait(time.Second)
		expectEnd(3)
		if test.disconnects {
			continue
		}
		x.next(fetch, 0)
		if p := x.next(last, 3).(*kmsg.ProduceResponse).Topics[0].Partitions[0]; p.BaseOffset != 2 {
			t.Errorf("%+v: the last record has offset %d", test, p.BaseOffset)
		}
	}
}

func TestOffsetFetchReadsTheCommitThatIsPipelinedBeforeIt(t *testing.T) {
	x := quickGroups(t, 3)
	x = x.dial(x.awaitCoordinator(0, "g"), clientPort)
	id := x.topic("t", 1)
	x.code("commit", x.commit(9, "t", id, 5, nil).ErrorCode, nil)
	commit, fetch := commitRequest(9, "t", id, 6, nil, 0), kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group = 7, "g"
	first := x.sent
	x.send(commit)
	x.send(fetch)
	x.next(commit, first)
	resp := x.next(fetch, first+1).(*kmsg.OffsetFetchResponse)
	if got := resp.Topics[0].Partitions[0].Offset; got != 6 {
		t.Errorf("the offset is %d, want 6", got)
	}
}
