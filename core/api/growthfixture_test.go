package api_test

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fixture is a broker with enough state that an element can be expensive. Topic t has a partition for
// each element of the largest request, and there are as many topics t0, t1 and so on. Group g, share
// group s and transaction x cover many partitions. Partition t-0 has many producers.
type fixture struct {
	*client
	ids      map[string][16]byte // of topics
	producer *kmsg.InitProducerIDResponse
	names    int // fresh ones so far
}

const (
	largeSize = 10 * usualSize
	stateSize = 500
)

func newFixture(t *testing.T) *fixture {
	f := &fixture{ids: map[string][16]byte{}, client: quickShares(t, 1,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS", "auto.create.topics.enable=false",
		"group.streams.initial.rebalance.delay.ms=0", "transaction.max.timeout.ms=86400000")}
	f.addTopics()
	f.addOffsets()
	f.addProducers()
	acls := &kmsg.CreateACLsRequest{Version: 3}
	for i := range stateSize {
		acls.Creations = append(acls.Creations, creation(auth.TopicResource, fmt.Sprint("a", i), "User:u"))
	}
	f.code("ACLs", ask[*kmsg.CreateACLsResponse](f.client, acls).Results[0].ErrorCode, nil)
	return f
}

func (f *fixture) addTopics() {
	req := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 10_000}
	for i := range largeSize {
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{
			Topic: numbered("t", i), NumPartitions: 1, ReplicationFactor: 1,
		})
	}
	for _, t := range ask[*kmsg.CreateTopicsResponse](f.client, req).Topics {
		f.code("create", t.ErrorCode, nil)
		f.ids[t.Topic] = t.TopicID
	}
	f.ids["t"] = f.topic("t", largeSize)
	f.wait(time.Second)
}

func (f *fixture) addOffsets() {
	commit := &kmsg.OffsetCommitRequest{Version: 9, Group: "g", Generation: -1}
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "t"}}
	shares := &kmsg.AlterShareGroupOffsetsRequest{GroupID: "s"}
	shares.Topics = []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: "t"}}
	for i := range int32(stateSize) {
		commit.Topics[0].Partitions = append(commit.Topics[0].Partitions,
			kmsg.OffsetCommitRequestTopicPartition{Partition: i, Metadata: new(strings.Repeat("m", 1000))})
		shares.Topics[0].Partitions = append(shares.Topics[0].Partitions,
			kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: i})
	}
	committed := ask[*kmsg.OffsetCommitResponse](f.client, commit)
	f.code("commit", committed.Topics[0].Partitions[0].ErrorCode, nil)
	f.code("share offsets", ask[*kmsg.AlterShareGroupOffsetsResponse](f.client, shares).ErrorCode, nil)
}

func (f *fixture) addProducers() {
	f.awaitCoordinator(1, "x")
	for i := range stateSize {
		init := &kmsg.InitProducerIDRequest{
			Version: 4, TransactionalID: new(numbered("x", stateSize-2-i)),
			TransactionTimeoutMillis: 86_400_000, ProducerID: -1, ProducerEpoch: -1,
		}
		f.until("a producer id", func() bool {
			f.producer = ask[*kmsg.InitProducerIDResponse](f.client, init)
			return f.producer.ErrorCode == 0
		})
		records := batch(record.BatchOptions{ProducerID: int64(1e6 + i)}, "v")
		f.code("produce", f.produce(13, -1, "t", f.ids["t"], records).ErrorCode, nil)
	}
	add := &kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: "x", ProducerID: f.producer.ProducerID,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t"}},
	}
	for i := range int32(stateSize) {
		add.Topics[0].Partitions = append(add.Topics[0].Partitions, i)
	}
	added := ask[*kmsg.AddPartitionsToTxnResponse](f.client, add)
	f.code("add partitions", added.Topics[0].Partitions[0].ErrorCode, nil)
}

// apis returns every API that a listener advertises. APIs that destroy the fixture come last.
func (f *fixture) apis() []wire.API {
	served := append(f.served(), f.controllerClient().served()...)
	all := slices.DeleteFunc(slices.Clone(wire.APIs), func(a wire.API) bool {
		return !slices.ContainsFunc(served, func(s kmsg.ApiVersionsResponseApiKey) bool {
			return s.ApiKey == a.Key
		})
	})
	last := []kmsg.Key{
		kmsg.DeleteACLs, kmsg.OffsetDelete, kmsg.DeleteGroups, kmsg.DeleteRecords, kmsg.DeleteTopics,
	}
	slices.SortStableFunc(all, func(a, b wire.API) int {
		return slices.Index(last, kmsg.Key(a.Key)) - slices.Index(last, kmsg.Key(b.Key))
	})
	return all
}

func (f *fixture) connectionFor(key int16) *client {
	if api, _ := wire.Lookup(key); !api.Broker {
		return f.beside(1, controllerPort)
	}
	return f.beside(1, clientPort)
}

// numbered is the name for a distinct element, or the bare name for index -1.
func numbered(name string, index int) string {
	if index < 0 {
		return name
	}
	return fmt.Sprint(name, index)
}

func (f *fixture) freshName() string {
	f.names++
	return fmt.Sprint("fresh", f.names)
}

// firstNames are valid values for the fields Name and Key.
var firstNames = map[kmsg.Key]string{
	kmsg.CreateTopics: "retention.ms", kmsg.AlterConfigs: "retention.ms",
	kmsg.IncrementalAlterConfigs: "retention.ms", kmsg.AlterClientQuotas: "producer_byte_rate",
}

// valueOf returns the value for a field of that name, or nil for its default.
func (f *fixture) valueOf(key int16, field string, index int) any {
	switch field {
	case "Topic", "TopicNames", "SubscribedTopicNames", "SourceTopics", "ResourceName":
		return numbered("t", index)
	case "TopicID":
		return f.ids[numbered("t", index)]
	case "Group", "GroupID", "Groups", "GroupIDs", "CoordinatorKeys":
		if strings.Contains(wire.KeyName(key), "Share") {
			return numbered("s", index)
		}
		return numbered("g", index)
	case "TransactionalID", "TransactionalIDs":
		return numbered("x", index)
	case "Name", "Key":
		return numbered(cmp.Or(firstNames[kmsg.Key(key)], "n"), index)
	case "MemberID", "SubtopologyID", "Feature", "ConfigNames", "StatesFilter",
		"TypesFilter", "StateFilters", "PrincipalName", "RepartitionSinkTopics", "ProcessID":
		return numbered("n", index)
	case "Partition", "Partitions":
		return max(index, 0)
	case "FirstOffset", "LastOffset":
		return 2 * max(index, 0) // adjacent batches would be joined
	case "StateEpoch":
		return 100
	case "Dir":
		return f.nodes[0].config.LogDirs[0]
	case "Replicas", "NewISR":
		return 1 + max(index, 0)
	case "Type":
		return "user"
	case "Salt", "SaltedPassword":
		return []byte(strings.Repeat("s", 32))
	case "ProducerIDFilters":
		return 1_000_000 + index
	case "ProducerID":
		return int(f.producer.ProducerID)
	case "BrokerID":
		return 1
	case "Records":
		return plain("v")
	case "Principal":
		return "User:u"
	case "Host":
		return "*"
	case "Value":
		if key == int16(kmsg.AlterClientQuotas) {
			return 1e6
		}
		return "1"
	case "ProtocolType":
		return "consumer"
	case "ResourceType", "ResourceTypes":
		return int(kmsg.ConfigResourceTypeTopic) // which is the number of ACLs for topics too
	case "ResourcePatternType", "Operation", "PermissionType":
		return 3 // literal, read, allow
	case "Acks", "AcknowledgeTypes", "Mechanism":
		return 1
	case "MaxBytes", "PartitionMaxBytes":
		return 50 << 20
	case "TimeoutMillis", "SessionTimeoutMillis", "RebalanceTimeoutMillis", "MaxRecords",
		"BatchSize", "ResponsePartitionLimit", "Iterations":
		return 10_000
	case "ValidateOnly":
		return true
	}
	return nil
}

// refine makes a request valid where the names of its fields do not suffice.
func (f *fixture) refine(req kmsg.Request, a array) {
	switch r := req.(type) {
	case *kmsg.MetadataRequest:
		r.AllowAutoTopicCreation = false
	case *kmsg.OffsetCommitRequest:
		r.Group, r.MemberID = f.freshName(), ""
	case *kmsg.TxnOffsetCommitRequest:
		r.Group, r.MemberID = f.freshName(), ""
	case *kmsg.JoinGroupRequest:
		r.Group, r.MemberID, r.InstanceID = f.freshName(), "", new("i")
	case *kmsg.SyncGroupRequest:
		join := joinRequest(3, "")
		join.Group = f.freshName()
		joined := ask[*kmsg.JoinGroupResponse](f.client, join)
		r.Group, r.MemberID, r.Generation = join.Group, joined.MemberID, joined.Generation
		r.ProtocolType, r.Protocol = &join.ProtocolType, joined.Protocol
	case *kmsg.CreateTopicsRequest:
		for i := range r.Topics {
			t := &r.Topics[i]
			t.Topic, t.NumPartitions, t.ReplicationFactor = "new"+t.Topic, -1, -1
			if !strings.Contains(a.name(), "ReplicaAssignment") {
				t.ReplicaAssignment = nil
			}
			if !strings.Contains(a.name(), "Configs") {
				t.Configs = nil
			}
			for _, p := range t.ReplicaAssignment {
				copy(p.Replicas, []int32{1})
			}
		}
	case *kmsg.CreatePartitionsRequest:
		for i := range r.Topics {
			t := &r.Topics[i]
			t.Count = int32(len(f.nodes[0].broker.Image().Topic(t.Topic).Partitions) + max(1, len(t.Assignment)))
			for _, p := range t.Assignment {
				copy(p.Replicas, []int32{1})
			}
		}
	case *kmsg.DeleteTopicsRequest:
		for i := range r.Topics {
			r.Topics[i].Topic = nil
		}
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		if a.path[0] == "Upsertions" {
			r.Deletions = nil
		}
	case *kmsg.AlterPartitionRequest:
		r.BrokerEpoch = f.nodes[0].broker.Image().Broker(1).Epoch
	case *kmsg.AssignReplicasToDirsRequest:
		r.BrokerEpoch = f.nodes[0].broker.Image().Broker(1).Epoch
	case *kmsg.ConsumerGroupHeartbeatRequest:
		f.refineConsumer(r, a)
	case *kmsg.ShareGroupHeartbeatRequest:
		r.GroupID = f.freshName()
	case *kmsg.StreamsGroupHeartbeatRequest:
		f.refineStreams(r, a)
	case *kmsg.ShareFetchRequest:
		r.MemberID = new(f.freshName())
		if strings.Contains(a.name(), "Acknowledge") {
			r.ShareSessionEpoch = f.openShareSession(*r.MemberID)
			break
		}
		for _, t := range r.Topics {
			for i := range t.Partitions {
				t.Partitions[i].AcknowledgementBatches = nil
			}
		}
	case *kmsg.ShareAcknowledgeRequest:
		r.MemberID = new(f.freshName())
		r.ShareSessionEpoch = f.openShareSession(*r.MemberID)
	case *kmsg.AlterShareGroupOffsetsRequest:
		r.GroupID = f.freshName()
	}
}

func (f *fixture) openShareSession(member string) (nextEpoch int32) {
	req := shared(0, "s", f.ids["t"])
	req.MemberID = &member
	f.code("open a session", ask[*kmsg.ShareFetchResponse](f.client, req).ErrorCode, nil)
	return 1
}

// refineConsumer joins with the request. A member that owns partitions must have joined before.
func (f *fixture) refineConsumer(r *kmsg.ConsumerGroupHeartbeatRequest, a array) {
	r.Group = f.freshName()
	join := *r
	join.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	if a.path[0] != "Topics" {
		*r = join
		return
	}
	r.MemberEpoch = ask[*kmsg.ConsumerGroupHeartbeatResponse](f.client, &join).MemberEpoch
}

// refineStreams is refineConsumer for a streams group.
func (f *fixture) refineStreams(r *kmsg.StreamsGroupHeartbeatRequest, a array) {
	r.Group = f.freshName()
	join := streamsJoin(r.MemberID, "t")
	join.Group = r.Group
	if a.path[0] != "Topology" {
		r.MemberEpoch = ask[*kmsg.StreamsGroupHeartbeatResponse](f.client, join).MemberEpoch
		r.Topology = nil
		for name, tasks := range map[string]*[]kmsg.TaskIDs{
			"ActiveTasks": &r.ActiveTasks, "StandbyTasks": &r.StandbyTasks, "WarmupTasks": &r.WarmupTasks,
		} {
			if name != a.path[0] {
				*tasks = []kmsg.TaskIDs{}
			}
			for i := range *tasks {
				(*tasks)[i].SubtopologyID = "0"
			}
		}
		return
	}
	for i := range r.Topology.Subtopologies {
		s := &r.Topology.Subtopologies[i]
		s.SourceTopicRegex, s.SourceTopics = nil, slices.Clone(s.SourceTopics)
		if len(s.SourceTopics) == 1 {
			s.SourceTopics[0] = numbered("t", i)
		}
		// The internal topics exist already, so the group has tasks.
		own := []kmsg.TopicInfo{{Topic: numbered("t", largeSize-1-i), NumPartitions: 1}}
		if !strings.Contains(a.name(), "RepartitionSourceTopics") {
			s.RepartitionSourceTopics = own
		}
		for j := range s.RepartitionSourceTopics {
			s.RepartitionSourceTopics[j].NumPartitions = 1
		}
		if !strings.Contains(a.name(), "StateChangelogTopics") {
			s.StateChangelogTopics = nil
		}
		for j := range s.CopartitionGroups {
			s.CopartitionGroups[j].SourceTopicRegex = nil
		}
	}
	join.Topology = r.Topology
	*r = *join
}

// rejected are the arrays, by prefix, whose elements the broker rejects in this fixture.
var rejected = []string{
	// The element is looked up, and its state makes it an error.
	"LeaveGroup", "ElectLeaders", "DescribeUserScramCredentials", "AlterUserScramCredentials Deletions",
	"ConsumerGroupDescribe", "StreamsGroupDescribe", "DeleteTopics Topics",
	// The member holds no records.
	"ShareFetch Topics.Partitions.Ack", "ShareAcknowledge",
	// The broker does not support it.
	"StreamsGroupTopologyDescriptionUpdate",
}

// checkReached fails if the broker rejects a request with one element: the test would measure only
// the rejection. An API with a low limit is exempt, because even quadratic work is bounded there.
func (f *fixture) checkReached(a array, resp kmsg.Response) {
	name := a.api.Name + " " + a.name()
	isKnown := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	if wire.LimitsOf(a.api.Key).Elements < largeSize || slices.ContainsFunc(rejected, isKnown) {
		return
	}
	if code := firstErrorCode(reflect.ValueOf(resp)); code != 0 {
		f.Errorf("%v: rejected with %s", a, kerr.TypedErrorForCode(code).Message)
	}
}
