package api

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client may use a topic as soon as CreateTopics or CreatePartitions has answered. Its next
// request can reach a broker that does not know the topic yet, or a leader that is still making the
// log. Kafka refuses such a request, and many clients do not repeat it. Here the broker holds the
// request, and with it all later requests of the connection, so that none overtakes it.

// holdPatience is how long a request waits at most for the topic that it names.
const holdPatience = time.Second

// lack is what a broker lacks to serve a request.
type lack uint8

const (
	lacksNothing lack = iota
	lacksNews         // a topic or a partition is not known here
	lacksLog          // a log that this broker is to lead is being made
)

// hold is the wait of one request for its topics.
type hold struct {
	call   *call
	asked  bool // the broker has caught up with the metadata for this request
	until  scheduler.Instant
	expiry scheduler.Timer
}

// awaitsTopics takes over a request that the broker cannot serve yet, and reports whether it did.
func (k *call) awaitsTopics() bool {
	if k.lacks() == lacksNothing {
		return false
	}
	loop := k.server.Env.Loop
	h := &hold{call: k, until: loop.Now().Add(holdPatience)}
	h.expiry = loop.AfterFunc(holdPatience, k.conn.wake)
	h.check()
	return true
}

// check parks the request for what the broker lacks, or serves it.
func (h *hold) check() {
	k, s := h.call, h.call.server
	mayWait := s.Env.Loop.Now() < h.until && (!k.conn.closed || !expectsResponse(k.req))
	switch lack := k.lacks(); {
	case mayWait && lack == lacksNews && !h.asked:
		h.asked = true
		s.news.catchUp(k, h.until, h.check)
	case mayWait && lack == lacksLog:
		var dirWork waitList
		k.park(&dirWork, blocksRequests, h.check)
		s.Replicas.AfterDirWork(dirWork.wake)
	default:
		h.expiry.Stop()
		k.runHandler()
	}
}

// lacks looks at the topics and partitions that a client's request names.
func (k *call) lacks() lack {
	if k.controllerSide || k.server.Replicas == nil {
		return lacksNothing
	}
	l := looking{call: k}
	if k.req.Produce != nil {
		l.atProduce(k)
		return l.lack
	}
	switch req := k.req.Body.(type) {
	case *kmsg.FetchRequest:
		l.atFetch(req)
	case *kmsg.OffsetFetchRequest:
		l.atOffsetFetch(req)
	case *kmsg.MetadataRequest:
		for i := range req.Topics {
			l.topic(refOf(&req.Topics[i]))
		}
	case *kmsg.ListOffsetsRequest:
		for i := range req.Topics {
			t := l.topic(topicRef{name: req.Topics[i].Topic})
			for j := range req.Topics[i].Partitions {
				l.partition(t, req.Topics[i].Partitions[j].Partition)
			}
		}
	case *kmsg.OffsetForLeaderEpochRequest:
		for i := range req.Topics {
			t := l.topic(topicRef{name: req.Topics[i].Topic})
			for j := range req.Topics[i].Partitions {
				l.partition(t, req.Topics[i].Partitions[j].Partition)
			}
		}
	case *kmsg.AddPartitionsToTxnRequest:
		for i := range req.Topics {
			t := l.topic(topicRef{name: req.Topics[i].Topic})
			for _, index := range req.Topics[i].Partitions {
				l.partition(t, index)
			}
		}
	case *kmsg.DeleteRecordsRequest:
		for i := range req.Topics {
			t := l.topic(topicRef{name: req.Topics[i].Topic})
			for j := range req.Topics[i].Partitions {
				l.partition(t, req.Topics[i].Partitions[j].Partition)
			}
		}
	}
	return l.lack
}

// looking finds the first thing that a broker lacks for a request. It does not look for what the client has no right to: that would tell
// by the time it takes whether it is there.
type looking struct {
	*call
	lack lack
}

// topic is nil for one that is not known.
func (l *looking) topic(ref topicRef) (t *metadata.Topic) {
	if l.lack == lacksNews {
		return nil // no further topic changes that
	}
	if ref.id != [16]byte{} {
		t = l.server.topicByID(ref.id)
	} else {
		t = l.server.topicByName(ref.name)
	}
	if t == nil && (ref.id != [16]byte{} || l.has(auth.TopicResource, ref.name)) {
		l.lack = lacksNews
	}
	return t
}

func (l *looking) partition(t *metadata.Topic, index int32) {
	switch {
	case t == nil || l.lack != lacksNothing:
	case !hasPartition(t, index) && l.has(auth.TopicResource, t.Name):
		l.lack = lacksNews
	case l.server.Replicas.IsMakingLog(event.Partition{Topic: t.Name, Index: index}) && l.has(auth.TopicResource, t.Name):
		l.lack = lacksLog
	}
}

func (l *looking) atProduce(k *call) {
	for i := range k.req.Produce.Topics {
		asked := &k.req.Produce.Topics[i]
		t := l.topic(topicRef{id: asked.TopicID, name: asked.Topic})
		for j := range asked.Partitions {
			l.partition(t, asked.Partitions[j].Index)
		}
	}
}

// atFetch never holds a follower's request: that would hold up its other partitions, too.
func (l *looking) atFetch(req *kmsg.FetchRequest) {
	if req.ReplicaID >= 0 || req.ReplicaState.ID >= 0 {
		return
	}
	for i := range req.Topics {
		t := l.topic(topicRef{id: req.Topics[i].TopicID, name: req.Topics[i].Topic})
		for j := range req.Topics[i].Partitions {
			l.partition(t, req.Topics[i].Partitions[j].Partition)
		}
	}
}

// atOffsetFetch looks for a partition that may just have been added. With Lockstep's defaults a
// group starts there at offset 0, and a response without an offset would make it skip records.
func (l *looking) atOffsetFetch(req *kmsg.OffsetFetchRequest) {
	if l.server.Config.HasKafkaDefaults() {
		return
	}
	for _, g := range fetchedGroups(req) {
		for _, asked := range g.Topics {
			t := l.server.topicByName(asked.Topic)
			if req.Version >= 10 {
				t = l.server.topicByID(asked.TopicID)
			}
			isNew := func(index int32) bool { return int(index) >= len(t.Partitions) }
			if t != nil && slices.ContainsFunc(asked.Partitions, isNew) &&
				l.has(auth.TopicResource, t.Name) {
				l.lack = lacksNews
				return
			}
		}
	}
}
