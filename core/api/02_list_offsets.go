package api

import (
	"math"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListOffsets (key 2), versions 1 to 11: the latest (-1; with read_committed the last stable), earliest (-2) and
// largest-timestamp (-3) offsets, and the first record at or after a timestamp.
// With tiered storage also the earliest local offset (-4), the last copied one (-5) and the first
// that is not copied (-6). A timestamp is searched in both tiers, the largest one only on disk.
func (k *call) listOffsets() {
	req := k.req.Body.(*kmsg.ListOffsetsRequest)
	l := listOffsetsCall{call: k, req: req, open: 1} // until the loop below is through
	named := map[event.Partition]int{}
	k.pace.Aside(func() {
		for i := range req.Topics {
			for j := range req.Topics[i].Partitions {
				named[event.Partition{Topic: req.Topics[i].Topic, Index: req.Topics[i].Partitions[j].Partition}]++
			}
		}
	}, func() {
		k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
			return len(req.Topics[i].Partitions), l.listTopic(named, &req.Topics[i])
		}, l.finish)
	})
	// A later fetch would hold cached remote records until this response is sent, and a lookup may
	// wait for that memory.
	if c := k.conn; l.open > 0 && c != nil && !c.closed && !c.isBlocked() {
		k.park(&l.replied, blocksRequests, nil)
	}
}

func listOffsetsAPI() descriptor {
	return descriptor{
		handle: (*call).listOffsets,
		yields: true,
		needs:  access{auth.TopicResource: auth.Describe},
	}
}

// listTopic returns the step for a topic's partitions. A repeated one gets one result, an error.
func (l *listOffsetsCall) listTopic(
	named map[event.Partition]int, asked *kmsg.ListOffsetsRequestTopic,
) func(j int) {
	partitions := make([]kmsg.ListOffsetsResponseTopicPartition, 0, len(asked.Partitions)) // does not move while lookups are under way
	return func(j int) {
		id := event.Partition{Topic: asked.Topic, Index: asked.Partitions[j].Partition}
		times := named[id]
		if times == 0 {
			return
		}
		if len(partitions) == 0 {
			l.resp.Topics = append(l.resp.Topics, kmsg.ListOffsetsResponseTopic{Topic: asked.Topic})
		}
		partitions = partitions[:len(partitions)+1]
		l.resp.Topics[len(l.resp.Topics)-1].Partitions = partitions
		l.list(id, times > 1, &asked.Partitions[j], &partitions[len(partitions)-1])
		if times > 1 {
			named[id] = 0
		}
	}
}

// listOffsetsCall is one ListOffsets on its way: some lookups read the disk.
type listOffsetsCall struct {
	*call
	req  *kmsg.ListOffsetsRequest
	resp kmsg.ListOffsetsResponse
	open int // lookups under way

	replied waitList
}

func (l *listOffsetsCall) finish() {
	if l.open--; l.open > 0 {
		return
	}
	if len(l.replied) > 0 { // a lookup may end in the middle of a partition's change
		l.server.Env.Loop.Defer(l.replied.wake)
	}
	l.reply(&l.resp)
}

func (l *listOffsetsCall) list(id event.Partition, repeated bool, asked *kmsg.ListOffsetsRequestTopicPartition, told *kmsg.ListOffsetsResponseTopicPartition) {
	told.Default()
	told.Partition = asked.Partition
	switch {
	case !l.mayWithTopic(id.Topic):
		told.ErrorCode = kerr.TopicAuthorizationFailed.Code
	case repeated:
		told.ErrorCode = kerr.InvalidRequest.Code
	case asked.Timestamp < 0 && l.req.Version < timestampSince(asked.Timestamp):
		told.ErrorCode = kerr.UnsupportedVersion.Code
	default:
		l.lookUp(id, asked, told)
	}
}

// timestampSince is the first version in which a negative timestamp has a meaning.
func timestampSince(timestamp int64) int16 {
	since := [...]int16{0, 1, 1, 7, 8, 9, 11} // by -timestamp
	if timestamp <= -int64(len(since)) {
		return math.MaxInt16
	}
	return since[-timestamp]
}

func (l *listOffsetsCall) lookUp(id event.Partition, asked *kmsg.ListOffsetsRequestTopicPartition, told *kmsg.ListOffsetsResponseTopicPartition) {
	q := replica.ListOffsetQuery{
		Timestamp:          asked.Timestamp,
		CurrentLeaderEpoch: asked.CurrentLeaderEpoch,
		ReplicaID:          l.req.ReplicaID,
		ReadCommitted:      l.req.IsolationLevel == 1,
	}
	if l.req.Version >= 10 {
		q.Timeout = time.Duration(l.req.TimeoutMillis) * time.Millisecond
	}
	l.open++
	l.server.Replicas.ListOffset(id, q, func(r replica.ListOffsetResult) {
		told.ErrorCode = wire.Code(r.Err)
		if r.Err == kerr.OffsetNotAvailable && l.req.Version < 5 {
			told.ErrorCode = kerr.LeaderNotAvailable.Code // KIP-207's code is unknown to older clients
		}
		if r.Err == nil {
			told.Offset, told.Timestamp, told.LeaderEpoch = r.Offset, r.Timestamp, r.LeaderEpoch
		}
		l.finish()
	})
}
