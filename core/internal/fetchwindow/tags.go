// Package fetchwindow lets a follower keep several fetches in flight to one leader, so that a write
// costs one round trip however busy the connection is.
//
//  1. The follower marks the first request of its session.
//  2. The leader measures how long the follower takes to acknowledge a response. If one response at
//     a time delays writes, the leader offers a window.
//  3. The follower keeps that many requests in flight, and sends another one when it has written a
//     response. FetchOffset remains the end of what it has written.
//  4. The leader notes the offsets of a request at its arrival, or after a read of the disk. It
//     responds to the oldest request, and continues each partition where its last response ended.
//  5. If the follower does not append a response whole, it rewinds that partition to its own end.
//     It ignores the partition in the responses that the leader made before it knew of that.
//
// The window lasts as long as the fetch session. Apache Kafka and older releases ignore the tags,
// so they send and get one fetch at a time.
package fetchwindow

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// Tag is a tagged field of a follower's fetch, of a partition in it, and of its response.
const Tag = 10873

// MarkRequest gives a request the follower's window. 0 means that the follower would accept one.
func MarkRequest(req *kmsg.FetchRequest, window int) { req.UnknownTags.Set(Tag, []byte{byte(window)}) }

// WindowOf returns the value of MarkRequest.
func WindowOf(req *kmsg.FetchRequest) (window int, isMarked bool) {
	if b := tagged.Find(&req.UnknownTags, Tag); len(b) > 0 {
		return int(b[0]), true
	}
	return 0, false
}

// MarkRewind has the leader continue a partition at its FetchOffset.
func MarkRewind(p *kmsg.FetchRequestTopicPartition) { p.UnknownTags.Set(Tag, []byte{1}) }

// IsRewind reports whether a partition has the mark of MarkRewind.
func IsRewind(p *kmsg.FetchRequestTopicPartition) bool {
	return tagged.Find(&p.UnknownTags, Tag) != nil
}

// Span is the offsets that a response covers of one partition. Compaction may have left gaps in it.
type Span struct{ From, To int64 }

// Response is the tag of a response.
type Response []byte

const (
	headSize = 2
	spanSize = 16
)

// NewResponse begins a tag in the memory of an old one. ahead counts the later requests that the
// leader had read when it made the response.
func NewResponse(old Response, window, ahead int) Response {
	return append(old[:0], byte(window), byte(ahead))
}

// With adds the span of the response's next partition.
func (r Response) With(s Span) Response {
	r = binary.BigEndian.AppendUint64(r, uint64(s.From))
	return binary.BigEndian.AppendUint64(r, uint64(s.To))
}

// ResponseOf returns nil if a response has no tag.
func ResponseOf(resp *kmsg.FetchResponse) Response {
	if b := tagged.Find(&resp.UnknownTags, Tag); len(b) >= headSize {
		return b
	}
	return nil
}

// Window is the number of requests that the leader lets the follower keep in flight.
func (r Response) Window() int { return int(r[0]) }

// Ahead is the argument of NewResponse.
func (r Response) Ahead() int { return int(r[1]) }

// Span returns that of the response's partition i. It continues no log if the tag lacks it.
func (r Response) Span(i int) Span {
	at := headSize + i*spanSize
	if len(r) < at+spanSize {
		return Span{-1, -1}
	}
	return Span{int64(binary.BigEndian.Uint64(r[at:])), int64(binary.BigEndian.Uint64(r[at+8:]))}
}
