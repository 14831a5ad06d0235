package api_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
)

// auditFetch runs in all tests of the package.
func (c *cluster) auditFetch(p event.Partition, known, full env.FetchResult) {
	if c.skipped++; known != full {
		c.Errorf("a session skips %s at %+v, but a full fetch returns %+v", p, known, full)
	}
}

// sessionView is what a client knows of the partitions of one topic.
type sessionView map[int32]env.FetchResult

func (v sessionView) take(resp *kmsg.FetchResponse) sessionView {
	for index, r := range v {
		r.HasRecords = false
		v[index] = r
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			v[p.Partition] = env.FetchResult{ErrorCode: p.ErrorCode, HighWatermark: p.HighWatermark,
				LogStartOffset: p.LogStartOffset, HasRecords: len(p.RecordBatches) > 0}
		}
	}
	return v
}

func TestIncrementalResponsesAddUpToFullOnes(t *testing.T) {
	const partitions = 12
	c, random := start(t, 1), rand.New(rand.NewPCG(1, 1))
	x := c.client()
	id := x.topic("t", partitions)
	req := fetchRequest(13, "t", id, 0, 0)
	req.SessionEpoch = 0
	view, offsets, ends := sessionView{}, map[int32]int64{0: 0}, [partitions]int64{}
	for step := range 600 {
		switch p := 1 + random.Int32N(partitions-1); random.IntN(8) {
		case 0, 1:
			ask[*kmsg.ProduceResponse](x, produceRequest(13, -1, "t", id, p, plain("a")))
			ends[p]++
		case 2:
			ask[*kmsg.DeleteRecordsResponse](x, &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
				Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "t",
					Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: p, Offset: -1}}}}})
		case 3:
			req.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{TopicID: id, Partitions: []int32{p}}}
			delete(offsets, p)
			delete(view, p)
		default:
			offsets[p] = ends[p] - random.Int64N(5)/4
			req.Topics = append(req.Topics, fetchTopic("t", id, p, offsets[p]))
		}
		resp := ask[*kmsg.FetchResponse](x, req)
		req.SessionID, req.SessionEpoch = resp.SessionID, req.SessionEpoch+1
		req.Topics, req.ForgottenTopics = nil, nil
		full := fetchRequest(13, "t", id, 0, 0)
		for _, p := range slices.Sorted(maps.Keys(offsets))[1:] {
			full.Topics = append(full.Topics, fetchTopic("t", id, p, offsets[p]))
		}
		want := sessionView{}.take(ask[*kmsg.FetchResponse](x, full))
		if !maps.Equal(view.take(resp), want) {
			t.Fatalf("step %d: the session has %v, a full fetch %v", step, view, want)
		}
	}
	if c.skipped < 600*partitions/4 {
		t.Errorf("only %d partitions were skipped", c.skipped)
	}
}

func TestFollowersSkipIdlePartitionsAndStayInSync(t *testing.T) {
	c := start(t, 3, "replica.lag.time.max.ms=2000")
	id := c.client().topicOf("t", 30, 3)
	c.wait(10 * time.Second)
	leader := c.nodes[c.nodes[0].broker.Image().Topic("t").Partitions[0].Leader-1]
	p := leader.broker.Replicas().Partition(event.Partition{Topic: "t"})
	if !p.HasLedSince(leader.loop.Now().Add(-time.Second)) {
		t.Error("the fetches that skipped the partition do not count")
	}
	c.skipped = 0
	c.code("produce", c.dial(leader.id, clientPort).produce(13, -1, "t", id, plain("a")).ErrorCode, nil)
	if c.skipped < 2*9 || len(p.ISR()) != 3 {
		t.Errorf("two responses skipped %d partitions, and the ISR is %v", c.skipped, p.ISR())
	}
}

func TestDenialReachesTheIdlePartitionsOfASession(t *testing.T) {
	c := start(t, 1, authorized)
	x := c.admin()
	req, _ := x.session(13, x.topic("t", 2))
	denial := creation(auth.TopicResource, "t", fmt.Sprint(auth.Anonymous))
	denial.PermissionType = kmsg.ACLPermissionTypeDeny
	ask[*kmsg.CreateACLsResponse](x, &kmsg.CreateACLsRequest{
		Version: 3, Creations: []kmsg.CreateACLsRequestCreation{denial}})
	c.wait(time.Second)
	view := sessionView{}.take(ask[*kmsg.FetchResponse](x, req))
	c.code("an idle partition", view[1].ErrorCode, kerr.TopicAuthorizationFailed)
}

func TestOverlappingRequestsOfASessionBothGetNewRecords(t *testing.T) {
	c := start(t, 1)
	x, y := c.client(), c.client()
	id := x.topic("t", 2)
	req, _ := x.session(13, id)
	req.MaxWaitMillis = 20_000
	for _, sender := range []*client{x, y} {
		sender.sendBytes(encode(req, 77))
		req.SessionEpoch++
		c.wait(time.Second)
	}
	c.client().produce(13, -1, "t", id, plain("a"))
	for i, sender := range []*client{x, y} {
		if got := fetched(sender.next(req, 77).(*kmsg.FetchResponse)); got["0"] == 0 {
			t.Errorf("request %d got %v", i, got)
		}
	}
}

func TestSkippedPartitionsCountAsFetched(t *testing.T) {
	c := start(t, 1)
	x := c.client()
	req, _ := x.session(13, x.topic("t", 2))
	for range 4 {
		ask[*kmsg.FetchResponse](x, req)
		req.SessionEpoch++
	}
	if got := c.nodes[0].broker.Replicas().Traffic().Fetches; got != 10 || c.skipped != 8 {
		t.Errorf("five requests of two partitions count as %d, and skipped %d", got, c.skipped)
	}
}
