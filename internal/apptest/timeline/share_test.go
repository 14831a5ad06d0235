package timeline

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const withShareGroups = `property share.coordinator.state.topic.replication.factor=1
property share.coordinator.state.topic.min.isr=1
property share.coordinator.state.topic.num.partitions=1
`

// joinShareGroup heartbeats until the member of group s has partitions.
func (s *script) joinShareGroup(member string) {
	req := &kmsg.ShareGroupHeartbeatRequest{
		GroupID: "s", MemberID: member, SubscribedTopicNames: []string{"out"},
	}
	for range 20 {
		resp := s.send(member, 1, req).(*kmsg.ShareGroupHeartbeatResponse)
		s.must(kerr.ErrorForCode(resp.ErrorCode))
		if resp.Assignment != nil && len(resp.Assignment.TopicPartitions) > 0 {
			return
		}
		req.MemberEpoch = resp.MemberEpoch
	}
	s.Fatalf("%s gets no partition", member)
}

// shareFetch opens a share session for out-0.
func (s *script) shareFetch(member string) {
	group := "s"
	s.send(member, 1, &kmsg.ShareFetchRequest{
		GroupID: &group, MemberID: &member, MaxWaitMillis: 100, MinBytes: 1, MaxBytes: 1 << 20,
		MaxRecords: 10, BatchSize: 10,
		Topics: []kmsg.ShareFetchRequestTopic{{
			TopicID:    s.live.Cluster().NewestImage().Topic("out").ID,
			Partitions: []kmsg.ShareFetchRequestTopicPartition{{}},
		}},
	})
}

func TestShareGroupShowsAssignmentsAndRedelivery(t *testing.T) {
	s := newScript(t, oneBroker+withShareGroups)
	s.findCoordinators()
	s.joinShareGroup("first") // the group rebalances again when the share state is initialized
	s.shareFetch("first")     // the group starts at the end of the log
	s.plain("shop", "out").produce("a", "b")
	s.shareFetch("first") // a first delivery has no line
	s.pass(time.Minute)
	s.joinShareGroup("second")
	s.shareFetch("second")
	s.expect(`
first | joins: group s rebalances
- | the subscribed topics have changed: group s rebalances
first | is assigned out-0 in group s
shop | produces 2 records to out-0
first | misses its session timeout: group s rebalances
second | joins: group s rebalances
second | is assigned out-0 in group s
second | acquires out-0@0..1, which its share group has had before`)
}

func TestErrorsHaveKafkasCurrentNames(t *testing.T) {
	s := newScript(t, oneBroker)
	s.fault = func(in *schedule.Input) {
		code := kerr.NotLeaderForPartition.Code
		resp := kmsg.ProduceResponse{Version: 9, Topics: []kmsg.ProduceResponseTopic{{
			Topic: "out", Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: code}},
		}}}
		in.Response = resp.AppendTo(append(in.Frame[4:8:8], 0))
	}
	p := s.plain("p", "out")
	p.produce("a")
	p.produce("a")
	s.expect(`
p | fault: its Produce fails before the broker sees it
p | retries 1 record after NOT_LEADER_OR_FOLLOWER: written once, out-0@0`)
}
