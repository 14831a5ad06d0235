package tcpnet_test

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

// The share has 2 MiB, and each of three leaders responds with 3 MiB.
func TestResponsesOfLeadersAboveTheShareArriveOneAtATime(t *testing.T) {
	leaders := startBudgeted(t, 0, never)
	follower := &budgeted{Budget: budget.New(budget.Minimum, 0), t: t}
	l := newLoop(t)
	n := tcpnet.New(l, tcpnet.Options{Budget: follower.Budget, StallTimeout: never})
	t.Cleanup(n.Close)
	p := network.Protocol{
		Decode: raw, MaxFrame: 100 * mib,
		Classify: func([]byte) network.Class { return network.Leader },
	}
	responses := make(chan *network.Frame, 3)
	request := order{response: 3 * mib, class: network.Node}.frame()[4:]
	for range cap(responses) {
		h := newHandler(func(_ network.Conn, f *network.Frame) { responses <- f })
		n.Dial(leaders.addr, p, h, func(c network.Conn, err error) {
			if err != nil {
				panic(err)
			}
			c.Send([]network.Chunk{{Bytes: request}}, nil)
		})
	}
	for waiting := 2; waiting >= 0; waiting-- {
		select {
		case f := <-responses:
			follower.await("the other responses wait", func() bool {
				return follower.LeaderResponses.Usage().Waiting == waiting
			})
			l.do(f.Release)
		case <-time.After(time.Minute):
			t.Fatal("a response is missing")
		}
	}
	follower.expectEmptyAfter()
}
