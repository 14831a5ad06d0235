package api

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newsRetry is the pause before a broker asks again how far the metadata log is committed.
const newsRetry = 20 * time.Millisecond

// news brings this broker's metadata up to date for requests that name an unknown topic or
// partition. Another broker may just have told the client of it, and its record may be on its way
// here.
type news struct {
	server *Server
	asking bool         // a query is in flight
	next   *commitQuery // for the requests that came after that one was sent; nil: none
	ahead  waitList     // wait for this broker to apply what is committed
}

// commitQuery asks the active controller how far the metadata log is committed.
type commitQuery struct {
	waiting waitList
	until   scheduler.Instant // the end of its retries
	end     int64             // the result; 0: no controller has responded
}

// catchUp parks a request until this broker has applied all metadata that is committed now, or
// until it is woken at its deadline. It may call done before it returns.
func (n *news) catchUp(k *call, deadline scheduler.Instant, done func()) {
	if n.next == nil {
		n.next = &commitQuery{}
	}
	s, q := n.server, n.next
	var check func()
	check = func() {
		if s.Image().Offset() < q.end && s.Env.Loop.Now() < deadline {
			k.park(&n.ahead, blocksRequests, check)
			return
		}
		done()
	}
	k.park(&q.waiting, blocksRequests, check)
	n.ask()
}

func (n *news) ask() {
	if q := n.next; q != nil && !n.asking {
		n.asking, n.next, q.until = true, nil, n.server.Env.Loop.Now().Add(holdPatience)
		n.try(q)
	}
}

// try repeats the query while controllers change.
func (n *news) try(q *commitQuery) {
	if n.server.activeHere() {
		n.onCommitted(q, n.server.Quorum.HighWatermark())
		return
	}
	n.server.AskController(aboutQuorum(), func(resp kmsg.Response, err error) {
		end := int64(0)
		if err == nil {
			end = committedEnd(resp.(*kmsg.DescribeQuorumResponse))
		}
		if loop := n.server.Env.Loop; end == 0 && loop.Now() < q.until {
			loop.AfterFunc(newsRetry, func() { n.try(q) })
			return
		}
		n.onCommitted(q, end)
	})
}

func (n *news) onCommitted(q *commitQuery, end int64) {
	n.asking, q.end = false, end
	q.waiting.wake()
	n.ask()
}

func aboutQuorum() *kmsg.DescribeQuorumRequest {
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic, topic.Partitions = "__cluster_metadata", []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}}
	req.Topics = append(req.Topics, topic)
	return req
}

// committedEnd is the high watermark in an answer, or 0 if it has none.
func committedEnd(resp *kmsg.DescribeQuorumResponse) int64 {
	if resp.ErrorCode != 0 || len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 {
		return 0
	}
	p := &resp.Topics[0].Partitions[0]
	if kerr.ErrorForCode(p.ErrorCode) != nil {
		return 0
	}
	return p.HighWatermark
}

// ImageChanged is called after each change of the image, when the replicas have taken it on.
func (s *Server) ImageChanged() {
	s.noteProgress()
	s.noteBrokers()
	s.deadLeaders.waiting.wake()
	s.news.ahead.wake()
}
