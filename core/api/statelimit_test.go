package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
)

const stateLimit = 256 << 10

var smallState = []string{
	fmt.Sprint("memory.state.max.bytes=", stateLimit), "offsets.topic.num.partitions=1",
	"transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
	"offsets.topic.replication.factor=1", "transaction.state.log.replication.factor=1",
	"transaction.state.log.min.isr=1", "share.coordinator.state.topic.replication.factor=1",
	"share.coordinator.state.topic.min.isr=1", "group.initial.rebalance.delay.ms=0",
}

func (n *node) stateBytes() (bytes int64) {
	for _, k := range n.broker.Measure().ClientState.Kinds {
		bytes += k.Used
	}
	return bytes
}

func (x *client) produceAs(producer, sequence int, topic string) int16 {
	o := record.BatchOptions{ProducerID: int64(producer), BaseSequence: int32(sequence)}
	return x.produce(9, 1, topic, [16]byte{}, batch(o, "v")).ErrorCode
}

// hoard repeats a request with new numbers until it fails, and returns how many have succeeded.
func (x *client) hoard(want *kerr.Error, create func(x *client, i int) int16) int {
	x.Helper()
	for i := range 5000 {
		if code := create(x, i); code != 0 {
			x.code(fmt.Sprint("request ", i), code, want)
			return i
		}
	}
	x.Fatal("no request was rejected")
	return 0
}

func named(i int) string { return fmt.Sprint("hoard-", i) }

func joinClassic(x *client, i int) int16 {
	req := joinRequest(5, "")
	req.Group, req.InstanceID = named(i), new("static")
	resp := ask[*kmsg.JoinGroupResponse](x, req)
	if resp.ErrorCode != 0 {
		return resp.ErrorCode
	}
	sync := syncRequest(3, resp, "a")
	sync.Group, sync.InstanceID = req.Group, req.InstanceID
	return ask[*kmsg.SyncGroupResponse](x, sync).ErrorCode
}

func joinConsumers(x *client, i int) int16 {
	native := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	native.Version, native.Group, native.MemberID = 1, "mixed", "m"
	native.RebalanceTimeoutMillis, native.SubscribedTopicNames = 60_000, []string{"t"}
	native.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	ask[*kmsg.ConsumerGroupHeartbeatResponse](x, native)
	req := joinRequest(5, "")
	req.Group, req.InstanceID = "mixed", new(named(i))
	req.Protocols[0].Metadata = (&kmsg.ConsumerMemberMetadata{Topics: []string{"t"}}).AppendTo(nil)
	return ask[*kmsg.JoinGroupResponse](x, req).ErrorCode
}

func createNamed(x *client, i int) int16 {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 10_000
	req.Topics = []kmsg.CreateTopicsRequestTopic{
		{Topic: named(i), NumPartitions: 1, ReplicationFactor: int16(len(x.nodes))},
	}
	return ask[*kmsg.CreateTopicsResponse](x, req).Topics[0].ErrorCode
}

// hoards has a request for each way to create state. It succeeds again for a number that it had.
var hoards = map[string]struct {
	err    *kerr.Error
	create func(x *client, i int) int16
}{
	"producers": {kerr.ThrottlingQuotaExceeded, func(x *client, i int) int16 {
		return x.produceAs(i, 0, "t")
	}},
	"transactional ids": {kerr.ThrottlingQuotaExceeded, func(x *client, i int) int16 {
		req := kmsg.NewPtrInitProducerIDRequest()
		req.Version, req.TransactionalID, req.TransactionTimeoutMillis = 4, new(named(i)), 1000
		return ask[*kmsg.InitProducerIDResponse](x, req).ErrorCode
	}},
	"offsets": {kerr.InvalidCommitOffsetSize, func(x *client, i int) int16 {
		req := commitRequest(8, "t", [16]byte{}, 1, nil)
		req.Group = named(i)
		return ask[*kmsg.OffsetCommitResponse](x, req).Topics[0].Partitions[0].ErrorCode
	}},
	"classic groups": {kerr.GroupMaxSizeReached, joinClassic},
	"consumer groups": {kerr.GroupMaxSizeReached, func(x *client, i int) int16 {
		req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		req.Version, req.Group, req.MemberID, req.RebalanceTimeoutMillis = 1, named(i), "m", 60_000
		req.SubscribedTopicNames = []string{"t"}
		req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		return ask[*kmsg.ConsumerGroupHeartbeatResponse](x, req).ErrorCode
	}},
	"classic members of a consumer group": {kerr.GroupMaxSizeReached, joinConsumers},
	"share groups": {kerr.GroupMaxSizeReached, func(x *client, i int) int16 {
		req := kmsg.NewPtrShareGroupHeartbeatRequest()
		req.Version, req.GroupID, req.MemberID = 1, named(i), "m"
		req.SubscribedTopicNames = []string{"t"}
		return ask[*kmsg.ShareGroupHeartbeatResponse](x, req).ErrorCode
	}},
	"streams groups": {kerr.GroupMaxSizeReached, func(x *client, i int) int16 {
		req := streamsJoin("m", "t")
		req.Group = named(i)
		return ask[*kmsg.StreamsGroupHeartbeatResponse](x, req).ErrorCode
	}},
	"topics": {kerr.PolicyViolation, func(x *client, i int) int16 {
		if code := createNamed(x, i); code != kerr.TopicAlreadyExists.Code {
			return code
		}
		return 0
	}},
	"quotas": {kerr.PolicyViolation, func(x *client, i int) int16 {
		req := kmsg.NewPtrAlterClientQuotasRequest()
		req.Entries = []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new(named(i))}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1e6}},
		}}
		return ask[*kmsg.AlterClientQuotasResponse](x, req).Entries[0].ErrorCode
	}},
}

// withCoordinators starts a node with a small limit, the topic "t" and its coordinators.
func withCoordinators(t *testing.T) *client {
	x := start(t, 1, smallState...).client()
	x.topic("t", 2)
	for kind := range int8(2) {
		find := kmsg.NewPtrFindCoordinatorRequest()
		find.Version, find.CoordinatorKey, find.CoordinatorType = 3, "any", kind
		ask[*kmsg.FindCoordinatorResponse](x, find)
	}
	x.wait(time.Second)
	return x
}

func TestAHoarderIsRejectedWhileItsStateAndItsNeighbourWork(t *testing.T) {
	for name, h := range hoards {
		t.Run(name, func(t *testing.T) {
			x := withCoordinators(t)
			n, count := x.nodes[0], x.hoard(h.err, h.create)
			x.code("existing state", h.create(x, 0), nil)
			x.wait(2 * time.Second)
			held := n.stateBytes()
			if held < stateLimit*5/8 || held > stateLimit*13/16 {
				t.Errorf("%d items take %d bytes of %d", count, held, stateLimit)
			}
			if len(n.warnings) == 0 || !strings.Contains(n.warnings[0], `client id "test"`) {
				t.Errorf("the warnings are %q", n.warnings)
			}
			x.code("a neighbour's new state", h.create(x.cluster.client(), count+1), nil)

			if err := x.restart(1); err != nil {
				t.Fatal(err)
			}
			if n.stateBytes() == 0 {
				t.Error("the node is ready, and has not counted its metadata")
			}
			x.wait(2 * time.Second)
			if again := n.stateBytes(); again < held*7/8 || again > held*9/8 {
				t.Errorf("the state has %d bytes after a restart, and had %d", again, held)
			}
		})
	}
}

func TestACommitKeepsItsExistingOffsetsIfTheNewOnesAreRejected(t *testing.T) {
	x, h := withCoordinators(t), hoards["offsets"]
	x.hoard(h.err, h.create)
	x.hoard(kerr.ThrottlingQuotaExceeded, hoards["producers"].create)
	req := commitRequest(8, "t", [16]byte{}, 7, new(strings.Repeat("m", 60)), 1)
	req.Group = named(0)
	req.Topics[0].Partitions[1].Metadata = new(strings.Repeat("m", 4000))
	got := ask[*kmsg.OffsetCommitResponse](x, req).Topics[0].Partitions
	x.code("the existing offset", got[0].ErrorCode, nil)
	x.code("the new offset", got[1].ErrorCode, h.err)

	fetch := fetchOffsetsRequest(7, "t", [16]byte{}, 0, 1)
	fetch.Group = req.Group
	stored := ask[*kmsg.OffsetFetchResponse](x, fetch).Topics[0].Partitions
	if stored[0].Offset != 7 || stored[1].Offset != -1 {
		t.Errorf("the offsets are %+v", stored)
	}
}

func TestABatchCannotOvertakeTheRejectedOneOfItsProducer(t *testing.T) {
	x := withCoordinators(t)
	x.topic("other", 1)
	rejected := x.hoard(kerr.ThrottlingQuotaExceeded, func(x *client, i int) int16 {
		return x.produceAs(i, 0, "other")
	})
	x.code("the first batch", x.produceAs(rejected, 0, "t"), kerr.ThrottlingQuotaExceeded)
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.Version, remove.TopicNames, remove.TimeoutMillis = 5, []string{"other"}, 10_000
	ask[*kmsg.DeleteTopicsResponse](x, remove)
	x.wait(3 * time.Second)

	second := batch(record.BatchOptions{ProducerID: int64(rejected), BaseSequence: 1}, "v")
	x.send(produceRequest(9, 1, "t", [16]byte{}, 0, second))
	x.expectClosed()
	x = x.beside(1, clientPort)
	x.code("the first batch again", x.produceAs(rejected, 0, "t"), nil)
	x.code("the second batch again", x.produceAs(rejected, 1, "t"), nil)
}

// withSmallNode starts three nodes, of which one has little memory and is not the active
// controller. The client is connected to another one.
func withSmallNode(t *testing.T) (x *client, small *node) {
	c := start(t, 3, "memory.state.max.bytes=100000000")
	at := slices.IndexFunc(c.nodes, func(n *node) bool { return !n.broker.Measure().IsActive })
	small = c.nodes[at]
	small.config = parse(t, []string{
		fmt.Sprint("node.id=", small.id), "process.roles=broker,controller", smallState[0],
		fmt.Sprintf("listeners=PLAINTEXT://n%d:9092,CONTROLLER://n%d:9093", small.id, small.id),
		"controller.quorum.voters=1@n1:9093,2@n2:9093,3@n3:9093",
	})
	if err := c.restart(small.id); err != nil {
		t.Fatal(err)
	}
	return c.dial(small.id%3+1, clientPort), small
}

func TestTheControllerHeedsTheBrokerWithTheLeastRoom(t *testing.T) {
	x, small := withSmallNode(t)
	x.hoard(kerr.PolicyViolation, createNamed)
	x.wait(2 * time.Second)
	if held := small.stateBytes(); held < stateLimit/2 || held > stateLimit*3/4 {
		t.Errorf("the small broker holds %d bytes of %d", held, stateLimit)
	}
}

func TestALeaderHeedsItsFollowersRoomForProducers(t *testing.T) {
	x, small := withSmallNode(t)
	x.topicOf("t", 3, 3)
	isLedThere := func(p *metadata.Partition) bool { return p.Leader == small.id%3+1 }
	index := slices.IndexFunc(small.broker.Image().Topic("t").Partitions, isLedThere)
	x.hoard(kerr.ThrottlingQuotaExceeded, func(x *client, i int) int16 {
		records := batch(record.BatchOptions{ProducerID: int64(i)}, "v")
		req := produceRequest(9, -1, "t", [16]byte{}, int32(index), records)
		return ask[*kmsg.ProduceResponse](x, req).Topics[0].Partitions[0].ErrorCode
	})
	if held := small.stateBytes(); held < stateLimit/2 || held > stateLimit*13/16 {
		t.Errorf("the follower holds %d bytes of %d", held, stateLimit)
	}
	if len(small.warnings) == 0 {
		t.Error("the follower has not warned")
	}
}

func TestAProducerThatKeepsAbortingIsThrottledAndThenCommits(t *testing.T) {
	w := newTxnWorld(t, 1, "memory.state.max.bytes=131072")
	p := w.initialize("aborting", 2)
	write := func(*client, int) int16 {
		for {
			p.seqs[0] = 0 // each transaction has a new epoch
			if code := p.produce(0, "v").ErrorCode; code != kerr.ConcurrentTransactions.Code {
				return code
			}
		}
	}
	w.clients[0].hoard(kerr.ThrottlingQuotaExceeded, func(x *client, i int) int16 {
		code := write(x, i)
		if code == 0 {
			p.end(false)
			w.wait(50 * time.Millisecond)
		}
		return code
	})
	if held := w.nodes[0].stateBytes(); held > 131072*13/16 {
		t.Errorf("the state has %d bytes", held)
	}
	w.wait(time.Minute)
	for i := range 10 {
		w.code("a write after the pause", write(nil, i), nil)
		p.end(true)
	}
}

func TestAClientThatIsNamedLikeANodeHasNoPrivilege(t *testing.T) {
	x := withCoordinators(t)
	named := kmsg.NewRequestFormatter(kmsg.FormatterClientID("node-1"))
	x.hoard(kerr.ThrottlingQuotaExceeded, func(x *client, i int) int16 {
		records := batch(record.BatchOptions{ProducerID: int64(i)}, "v")
		req := produceRequest(9, 1, "t", [16]byte{}, 0, records)
		x.sendBytes(named.AppendRequest(nil, req, int32(i))[4:])
		return x.next(req, int32(i)).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
	})
}

func TestAQuietGroupKeepsItsRoomWhileItsMemberRestarts(t *testing.T) {
	x := withCoordinators(t)
	beat := func(epoch int32) *kmsg.ConsumerGroupHeartbeatResponse {
		req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		req.Version, req.Group, req.MemberID, req.MemberEpoch = 1, "quiet", "m", epoch
		if epoch == 0 {
			req.RebalanceTimeoutMillis, req.SubscribedTopicNames = 60_000, []string{"t"}
			req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		}
		return ask[*kmsg.ConsumerGroupHeartbeatResponse](x, req)
	}
	for epoch, i := int32(0), 0; i < 13; i++ {
		epoch = beat(epoch).MemberEpoch
		x.wait(30 * time.Second)
	}
	beat(-1)
	x.wait(2 * time.Second)
	x.hoard(kerr.ThrottlingQuotaExceeded, hoards["producers"].create)
	x.code("the member's return", beat(0).ErrorCode, nil)
}

func TestAStoppedGroupWithOffsetsReturnsToAFullNode(t *testing.T) {
	x, h := withCoordinators(t), hoards["offsets"]
	x.hoard(h.err, h.create)
	x.hoard(kerr.ThrottlingQuotaExceeded, hoards["producers"].create)
	x.code("a new group", joinClassic(x, 4000), kerr.GroupMaxSizeReached)
	x.code("the group with offsets", joinClassic(x, 0), nil)
}
