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
	asking bool              // the controller is being asked how far the metadata log is committed
	asked  []func()          // wait for its answer
	later  []func()          // came after it was asked, and need a newer answer
	ahead  []imageEnd        // wait for this broker to apply what is committed
	until  scheduler.Instant // no request that asks now waits longer for a controller
}

// imageEnd is a request that waits for the image to reach an offset.
type imageEnd struct {
	offset int64
	done   func()
}

// catchUp calls done when this broker has applied all metadata that is committed now. While controllers change, it asks again until one
// of them knows; after holdPatience it calls done all the same.
func (n *news) catchUp(done func()) {
	n.later = append(n.later, done)
	n.ask()
}

func (n *news) ask() {
	if n.asking || len(n.later) == 0 {
		return
	}
	n.asking, n.asked, n.later = true, n.later, nil
	n.until = n.server.Env.Loop.Now().Add(holdPatience)
	n.try()
}

func (n *news) try() {
	if n.server.activeHere() {
		n.onCommitted(n.server.Quorum.HighWatermark())
		return
	}
	n.server.AskController(aboutQuorum(), func(resp kmsg.Response, err error) {
		end := int64(0)
		if err == nil {
			end = committedEnd(resp.(*kmsg.DescribeQuorumResponse))
		}
		if loop := n.server.Env.Loop; end == 0 && loop.Now() < n.until {
			loop.AfterFunc(newsRetry, n.try)
			return
		}
		n.onCommitted(end)
	})
}

// onCommitted takes the end of what is committed, or 0 if no controller has said it.
func (n *news) onCommitted(end int64) {
	asked := n.asked
	n.asking, n.asked = false, nil
	for _, done := range asked {
		n.await(end, done)
	}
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

func (n *news) await(offset int64, done func()) {
	if n.server.Image().Offset() >= offset {
		done()
		return
	}
	n.ahead = append(n.ahead, imageEnd{offset, done})
}

// ImageChanged is called after each change of the image, when the replicas have taken it on.
func (s *Server) ImageChanged() {
	s.noteProgress()
	s.noteBrokers()
	s.resumeMetadata()
	n := &s.news
	if len(n.ahead) == 0 {
		return
	}
	waiting := n.ahead
	n.ahead = nil
	for _, w := range waiting {
		n.await(w.offset, w.done)
	}
}
