package access

import (
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Preparation is a request that a client with all rights repeats until Done.
type Preparation struct {
	What    string
	Request kmsg.Request
	Done    func(kmsg.Response) bool
}

// Preparations make what the cases ask for besides the topic t: groups of each protocol, and coordinators that answer.
func Preparations(topicID [16]byte) []Preparation {
	join := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: "h", MemberID: "a", RebalanceTimeoutMillis: 1000, SubscribedTopicNames: []string{"t"},
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	share := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "s", MemberID: "a", SubscribedTopicNames: []string{"t"}}
	id := "x"
	return []Preparation{
		coordinator(0, "h"), coordinator(0, "s"), coordinator(0, "app"), coordinator(0, "g"),
		coordinator(2, sharestate.Key{Group: "s", Topic: topicID}.String()),
		{"a group of the consumer protocol has an assignment", join, func(resp kmsg.Response) bool {
			r := resp.(*kmsg.ConsumerGroupHeartbeatResponse)
			if r.ErrorCode == 0 {
				join.MemberEpoch = r.MemberEpoch
			}
			return r.ErrorCode == 0 && r.Assignment != nil && len(r.Assignment.Topics) > 0
		}},
		{"a share group has an assignment", share, func(resp kmsg.Response) bool {
			r := resp.(*kmsg.ShareGroupHeartbeatResponse)
			if r.ErrorCode == 0 {
				share.MemberEpoch = r.MemberEpoch
			}
			return r.ErrorCode == 0 && r.Assignment != nil && len(r.Assignment.TopicPartitions) > 0
		}},
		{"a streams group has a topology", streamsHeartbeat("a", "t"), func(resp kmsg.Response) bool {
			return resp.(*kmsg.StreamsGroupHeartbeatResponse).ErrorCode == 0
		}},
		coordinator(1, id),
		{"the transaction coordinator answers", &kmsg.InitProducerIDRequest{
			Version: 4, TransactionalID: &id, TransactionTimeoutMillis: 1000, ProducerID: -1, ProducerEpoch: -1,
		}, func(resp kmsg.Response) bool { return resp.(*kmsg.InitProducerIDResponse).ErrorCode == 0 }},
	}
}

func coordinator(kind int8, key string) Preparation {
	find := &kmsg.FindCoordinatorRequest{Version: 6, CoordinatorType: kind, CoordinatorKeys: []string{key}}
	return Preparation{"there is a coordinator of " + key, find, func(resp kmsg.Response) bool {
		return resp.(*kmsg.FindCoordinatorResponse).Coordinators[0].ErrorCode == 0
	}}
}
