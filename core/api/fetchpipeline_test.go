package api_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/fetchwindow"
)

// windowFetch is a fetch of a broker 7, which has no replica.
func windowFetch(id [16]byte, session, epoch int32, window int) *kmsg.FetchRequest {
	req := fetchRequest(17, "t", id, 0, 0)
	req.ReplicaState.ID, req.SessionID, req.SessionEpoch, req.MaxWaitMillis = 7, session, epoch, 20
	fetchwindow.MarkRequest(req, window)
	return req
}

func TestSessionWithAWindowStaysOnItsConnection(t *testing.T) {
	c := start(t, 1)
	x, y := c.client(), c.client()
	id := x.topic("t", 1)
	for _, window := range []int{0, 16} {
		session := ask[*kmsg.FetchResponse](x, windowFetch(id, 0, 0, 0)).SessionID
		resp := ask[*kmsg.FetchResponse](y, windowFetch(id, session, 1, window))
		c.code("on another connection", resp.ErrorCode, kerr.FetchSessionIDNotFound)
	}
}

func TestConsumerWithAReplicaStateGetsNoWindow(t *testing.T) {
	c := start(t, 1)
	x := c.client()
	id := x.topic("t", 1)
	for version := int16(12); version < 15; version++ {
		first := windowFetch(id, 0, 0, 0)
		first.Version = version
		second := windowFetch(id, ask[*kmsg.FetchResponse](x, first).SessionID, 1, 1)
		second.Version = version
		c.code("a window", ask[*kmsg.FetchResponse](x, second).ErrorCode, kerr.FetchSessionIDNotFound)
	}
}

func TestEachRequestWithAnyWindowGetsOneResponse(t *testing.T) {
	x, r := start(t, 1).client(), rand.New(rand.NewPCG(1, 1))
	id, pipelined := x.topic("t", 1), 0
	for range 200 {
		session := ask[*kmsg.FetchResponse](x, windowFetch(id, 0, 0, 0)).SessionID
		const slowCycles = 5 // after which the leader offers a window
		for epoch := int32(1); epoch <= slowCycles; epoch++ {
			x.wait(5 * time.Millisecond)
			ask[*kmsg.FetchResponse](x, windowFetch(id, session, epoch, 0))
		}
		var requests []kmsg.Request
		for i := range r.Int32N(80) {
			req := windowFetch(id, session, slowCycles+1+i, []int{1, 2, 16, 16, 16, 255}[r.IntN(6)])
			req.MaxBytes, req.MinBytes = r.Int32N(3)-1, r.Int32N(3)-1
			fetchwindow.MarkRewind(&req.Topics[0].Partitions[0])
			switch r.IntN(60) {
			case 0:
				fetchwindow.MarkRequest(req, 0)
			case 1:
				req.SessionEpoch = r.Int32N(3) - 1
			case 2:
				req.ReplicaState.ID = r.Int32N(3) - 1
			case 3:
				req.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{TopicID: id, Partitions: []int32{0}}}
			case 4:
				req.Version, req.ReplicaID = 12+int16(r.IntN(7)), r.Int32N(3)-1
			case 5:
				requests = append(requests, kmsg.NewPtrApiVersionsRequest())
			}
			requests = append(requests, req)
		}
		for _, resp := range askAll(x, requests...) {
			if fetched, ok := resp.(*kmsg.FetchResponse); ok && fetchwindow.ResponseOf(fetched) != nil {
				pipelined++
			}
		}
	}
	if pipelined < 200 {
		t.Errorf("only %d responses came from a pipeline", pipelined)
	}
}
