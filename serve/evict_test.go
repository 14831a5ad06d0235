package serve

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The join functions make a member of the group g, and return its id and its generation or epoch.

func joinClassic(c *rawConn) (string, int32) {
	joined := ask[*kmsg.JoinGroupResponse](c, joinOf("", 0))
	ask[*kmsg.SyncGroupResponse](c, syncOf(joined.MemberID, joined.Generation))
	return joined.MemberID, joined.Generation
}

func joinConsumer(c *rawConn) (string, int32) {
	req := consumerHeartbeat("m", 0).(*kmsg.ConsumerGroupHeartbeatRequest)
	req.RebalanceTimeoutMillis, req.SubscribedTopicNames = 60000, []string{"a"}
	req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	return "m", ask[*kmsg.ConsumerGroupHeartbeatResponse](c, req).MemberEpoch
}

func joinShare(c *rawConn) (string, int32) {
	req := shareHeartbeat("m", 0).(*kmsg.ShareGroupHeartbeatRequest)
	req.SubscribedTopicNames = []string{"a"}
	return "m", ask[*kmsg.ShareGroupHeartbeatResponse](c, req).MemberEpoch
}

func joinStreams(c *rawConn) (string, int32) {
	req := streamsHeartbeat("m", 0).(*kmsg.StreamsGroupHeartbeatRequest)
	req.RebalanceTimeoutMillis, req.ProcessID = 60000, kmsg.StringPtr("p")
	none := []kmsg.TaskIDs{}
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = none, none, none
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{"a"}},
		},
	}
	return "m", ask[*kmsg.StreamsGroupHeartbeatResponse](c, req).MemberEpoch
}

func joinOf(member string, _ int32) kmsg.Request {
	return &kmsg.JoinGroupRequest{
		Version: 3, Group: "g", MemberID: member, SessionTimeoutMillis: 30000, ProtocolType: "test",
		RebalanceTimeoutMillis: 30000, Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "p"}},
	}
}

func syncOf(member string, generation int32) kmsg.Request {
	return &kmsg.SyncGroupRequest{Version: 3, Group: "g", MemberID: member, Generation: generation}
}

func classicHeartbeat(member string, generation int32) kmsg.Request {
	return &kmsg.HeartbeatRequest{Version: 4, Group: "g", MemberID: member, Generation: generation}
}

func consumerHeartbeat(member string, epoch int32) kmsg.Request {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.MemberEpoch = 1, "g", member, epoch
	return req
}

func shareHeartbeat(member string, epoch int32) kmsg.Request {
	return &kmsg.ShareGroupHeartbeatRequest{
		Version: 1, GroupID: "g", MemberID: member, MemberEpoch: epoch,
	}
}

func streamsHeartbeat(member string, epoch int32) kmsg.Request {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch = "g", member, epoch
	return req
}

func memberCommit(member string, epoch int32) kmsg.Request { return commitOf(member, epoch, 1) }

func memberFetch(member string, epoch int32) kmsg.Request {
	groups := []kmsg.OffsetFetchRequestGroup{{Group: "g", MemberID: &member, MemberEpoch: epoch}}
	return &kmsg.OffsetFetchRequest{Version: 9, Groups: groups}
}

// groupError is the error of a response that has one group or partition.
func groupError(resp kmsg.Response) error {
	switch r := resp.(type) {
	case *kmsg.OffsetCommitResponse:
		return kerr.ErrorForCode(r.Topics[0].Partitions[0].ErrorCode)
	case *kmsg.TxnOffsetCommitResponse:
		return kerr.ErrorForCode(r.Topics[0].Partitions[0].ErrorCode)
	case *kmsg.OffsetFetchResponse:
		return kerr.ErrorForCode(r.Groups[0].ErrorCode)
	}
	return kerr.ErrorForCode(int16(reflect.ValueOf(resp).Elem().FieldByName("ErrorCode").Int()))
}

// wantEviction checks that a request works, and then fails because its member has really left.
func (c *rawConn) wantEviction(req kmsg.Request) {
	c.Helper()
	if err := groupError(ask[kmsg.Response](c, req)); err != nil {
		c.Fatalf("without the fault: %v", err)
	}
	label := c.strike(Fault{Kind: EvictMember, API: kmsg.NameForKey(req.Key())})
	for range 2 {
		if err := groupError(ask[kmsg.Response](c, req)); err != kerr.UnknownMemberID {
			c.Errorf("after the eviction: %v", err)
		}
	}
	c.wantHits(label, 1)
}

func TestEvictedMemberIsUnknownToItsCoordinator(t *testing.T) {
	type requests []func(member string, epoch int32) kmsg.Request
	for protocol, test := range map[string]struct {
		join func(*rawConn) (string, int32)
		requests
	}{
		"classic":  {joinClassic, requests{classicHeartbeat, syncOf, memberCommit, joinOf}},
		"consumer": {joinConsumer, requests{consumerHeartbeat, memberCommit, memberFetch}},
		"share":    {joinShare, requests{shareHeartbeat}},
		"streams":  {joinStreams, requests{streamsHeartbeat, memberCommit, memberFetch}},
	} {
		t.Run(protocol, func(t *testing.T) {
			c := startRaw(t, 1, nil)
			for _, request := range test.requests {
				c.wantEviction(request(test.join(c)))
			}
		})
	}
}

func TestEvictionFencesATransactionalCommit(t *testing.T) {
	c := startRaw(t, 1, nil)
	ask[kmsg.Response](c, &kmsg.FindCoordinatorRequest{
		Version: 2, CoordinatorKey: "t", CoordinatorType: 1,
	})
	c.pass(time.Second)
	p := ask[*kmsg.InitProducerIDResponse](c, &kmsg.InitProducerIDRequest{
		Version: 1, TransactionalID: kmsg.StringPtr("t"), TransactionTimeoutMillis: 60000,
	})
	member, epoch := joinConsumer(c)
	c.wantEviction(&kmsg.TxnOffsetCommitRequest{
		Version: 5, TransactionalID: "t", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch,
		Group: "g", MemberID: member, Generation: epoch,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "a", Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)},
		},
	})
}

func TestEvictionSparesARequestWithoutAMember(t *testing.T) {
	c := startRaw(t, 1, nil)
	spared := []kmsg.Request{commitOf("", -1, 1), consumerHeartbeat("m", 0), joinOf("", 0)}
	for _, req := range spared {
		label := c.strike(Fault{Kind: EvictMember, API: kmsg.NameForKey(req.Key())})
		ask[kmsg.Response](c, req)
		c.wantHits(label, 0)
	}
}

// The cluster has no streams protocol, so it rejects one of the two departures of a commit.
func TestStockConsumerRejoinsAfterAnEvictionAtItsCommit(t *testing.T) {
	plan := Plain(3, 1)
	AddTopic(plan, "a", 1)
	s := startSchedule(t, plan, Wall)
	c := client(t, s, kgo.ConsumeTopics("a"), kgo.ConsumerGroup("g"), kgo.DisableAutoCommit(),
		kgo.HeartbeatInterval(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond))
	must[int](t)(0, c.ProduceSync(t.Context(), &kgo.Record{Topic: "a"}).FirstErr())
	must[Fault](t)(s.Strike(Fault{Kind: EvictMember, API: "OffsetCommit"}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	records := c.PollFetches(ctx).Records()
	if err := c.CommitRecords(ctx, records...); !errors.Is(err, kerr.UnknownMemberID) {
		t.Errorf("the commit returns %v", err)
	}
	must[int](t)(0, s.Wait(ctx, Condition{For: "group", Group: "g", Count: 1}))
	c.Close()
	checkReplay(t, s)
}
