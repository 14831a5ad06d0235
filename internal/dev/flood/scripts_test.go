//go:build memory && linux

package flood

import (
	"math"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// scripts are the floods that create state in each step, until the node rejects them.
var scripts = []flood{
	{name: "producers", api: kmsg.Produce, run: producers(1)},
	{name: "producers times partitions", run: producers(widePartitions), weight: 20},
	{name: "transactional ids", api: kmsg.InitProducerID,
		run: func(_ *cluster, s *step) { s.initProducer(&s.id) }},
	{name: "open transactions", api: kmsg.AddPartitionsToTxn, run: openTransactions, weight: 4},
	{name: "ended transactions", api: kmsg.EndTxn, run: endedTransactions, weight: 20},
	{name: "markers", api: kmsg.WriteTxnMarkers, run: markers, weight: 20},
	{name: "offsets", api: kmsg.OffsetCommit, run: offsets(1)},
	{name: "offsets times partitions", run: offsets(widePartitions), weight: 10},
	{name: "deleted offsets", api: kmsg.OffsetDelete, run: deletedOffsets, weight: 10},
	{name: "transactional offsets", api: kmsg.TxnOffsetCommit, run: transactionalOffsets,
		weight: 10},

	{name: "classic groups", api: kmsg.SyncGroup, run: classicGroups},
	{name: "classic members", api: kmsg.JoinGroup, run: classicMembers, weight: 4},
	{name: "pending members", run: pendingMembers},
	{name: "growing classic members", run: growingClassicMembers, weight: 20},
	{name: "consumer groups", api: kmsg.ConsumerGroupHeartbeat,
		run: func(_ *cluster, s *step) { s.send(consumerJoin(s.id, wide)) }},
	{name: "consumer members", weight: 2,
		run: func(_ *cluster, s *step) { s.send(newMember(s, consumerJoin("consumers", wide))) }},
	{name: "growing subscriptions", run: growingSubscriptions, weight: 10},
	{name: "topics after the subscription", run: lateTopics, weight: 200},
	{name: "streams groups", api: kmsg.StreamsGroupHeartbeat,
		run: func(_ *cluster, s *step) { s.send(streamsJoin(s.id, "m")) }},
	{name: "streams members", weight: 2,
		run: func(_ *cluster, s *step) { s.send(streamsJoin("streams", s.id)) }},

	{name: "share groups times partitions", api: kmsg.ShareGroupHeartbeat, weight: 20,
		run: func(_ *cluster, s *step) { s.send(shareJoin(s.id)) }},
	{name: "share offsets", api: kmsg.AlterShareGroupOffsets, run: shareOffsets, weight: 20},
	{name: "share states", api: kmsg.InitializeShareGroupState, run: shareStates, weight: 2},
	{name: "share sessions", api: kmsg.ShareFetch, run: shareSessions, weight: 20},
	{name: "fetch sessions", api: kmsg.Fetch, run: fetchSessions, isNeverRejected: true},
	{name: "emptied fetch sessions", run: emptiedFetchSessions, weight: 4, isNeverRejected: true},
	{name: "emptied share sessions", run: emptiedShareSessions, weight: 20, isNeverRejected: true},
	{name: "client instances", api: kmsg.GetTelemetrySubscriptions, run: clientInstances,
		weight: 10, isNeverRejected: true},

	{name: "topics", api: kmsg.CreateTopics, weight: 8,
		run: func(_ *cluster, s *step) { s.createTopic(s.id, 1) }},
	{name: "automatic topics", api: kmsg.Metadata, run: automaticTopics, weight: 40,
		isNeverRejected: true},
	{name: "partitions", api: kmsg.CreatePartitions, run: partitions, weight: 40},
	{name: "deleted topics", api: kmsg.DeleteTopics, run: deletedTopics, weight: 8,
		isNeverRejected: true},
	{name: "group configs", api: kmsg.AlterConfigs, run: groupConfigs, weight: 4},
	{name: "metrics subscriptions", api: kmsg.IncrementalAlterConfigs, run: subscriptions,
		weight: 4},
	{name: "ACLs", api: kmsg.CreateACLs, run: acls, weight: 4},
	{name: "quotas", api: kmsg.AlterClientQuotas, run: quotas, weight: 4},
	{name: "credentials", api: kmsg.AlterUserSCRAMCredentials, run: credentials, weight: 4},
	{name: "tokens", api: kmsg.CreateDelegationToken, run: tokens},
}

// elements returns n elements, each made from its index.
func elements[T any](n int, element func(int32) T) []T {
	all := make([]T, n)
	for i := range all {
		all[i] = element(int32(i))
	}
	return all
}

func indexes(n int) []int32 { return elements(n, func(i int32) int32 { return i }) }

func (s *step) initProducer(transactionalID *string) *kmsg.InitProducerIDResponse {
	return s.send(&kmsg.InitProducerIDRequest{
		TransactionalID: transactionalID, TransactionTimeoutMillis: 900_000,
		ProducerID: -1, ProducerEpoch: -1,
	}).(*kmsg.InitProducerIDResponse)
}

func produce(producerID int64, partitions int, value []byte) *kmsg.ProduceRequest {
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: producerID})
	b.Append(time.Now().UnixMilli(), nil, value)
	records := b.Build()
	type partition = kmsg.ProduceRequestTopicPartition
	return &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 30_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: wide, Partitions: elements(partitions,
			func(i int32) partition { return partition{Partition: i, Records: records} })}}}
}

func producers(partitions int) func(*cluster, *step) {
	return func(_ *cluster, s *step) {
		s.send(produce(s.initProducer(nil).ProducerID, partitions, nil))
	}
}

func (s *step) beginTransaction() *kmsg.InitProducerIDResponse {
	p := s.initProducer(&s.id)
	s.send(&kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: s.id, ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{
			{Topic: wide, Partitions: indexes(widePartitions)},
		},
	})
	return p
}

func openTransactions(_ *cluster, s *step) { s.beginTransaction() }

// endedTransactions writes no records, but each marker leaves a producer in its partition.
func endedTransactions(_ *cluster, s *step) {
	p := s.beginTransaction()
	s.send(&kmsg.EndTxnRequest{Version: 3, TransactionalID: s.id, Commit: true,
		ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch})
}

func markers(_ *cluster, s *step) {
	s.send(&kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{{
		ProducerID: s.serial,
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{
			{Topic: wide, Partitions: indexes(widePartitions)},
		},
	}}})
}

func offsets(partitions int) func(*cluster, *step) {
	type partition = kmsg.OffsetCommitRequestTopicPartition
	return func(_ *cluster, s *step) {
		s.send(&kmsg.OffsetCommitRequest{Version: 9, Group: s.id, Generation: -1,
			Topics: []kmsg.OffsetCommitRequestTopic{{Topic: wide, Partitions: elements(partitions,
				func(i int32) partition { return partition{Partition: i} })}}})
	}
}

// deletedOffsets leaves each group with one offset, in a map that had many.
func deletedOffsets(c *cluster, s *step) {
	type partition = kmsg.OffsetDeleteRequestTopicPartition
	offsets(widePartitions)(c, s)
	s.send(&kmsg.OffsetDeleteRequest{Group: s.id,
		Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: wide, Partitions: elements(widePartitions-1,
			func(i int32) partition { return partition{Partition: i} })}}})
}

// transactionalOffsets keeps its transactions open, so that all their offsets are pending.
func transactionalOffsets(_ *cluster, s *step) {
	type partition = kmsg.TxnOffsetCommitRequestTopicPartition
	p := s.initProducer(&s.id)
	s.send(&kmsg.AddOffsetsToTxnRequest{TransactionalID: s.id, Group: "offsets",
		ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch})
	s.send(&kmsg.TxnOffsetCommitRequest{Version: 4, TransactionalID: s.id, Group: "offsets",
		ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: wide,
			Partitions: elements(widePartitions,
				func(i int32) partition { return partition{Partition: i} })}}})
}

// classicJoin is of a static member, which needs no second request for its member id.
func classicJoin(group, instance string, metadata []byte) *kmsg.JoinGroupRequest {
	return &kmsg.JoinGroupRequest{
		Group: group, InstanceID: &instance, SessionTimeoutMillis: 1_800_000,
		RebalanceTimeoutMillis: 300_000, ProtocolType: "flood",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "p", Metadata: metadata}},
	}
}

// joinAndSync returns the member id.
func (s *step) joinAndSync(join *kmsg.JoinGroupRequest, assignment []byte) string {
	joined := s.send(join).(*kmsg.JoinGroupResponse)
	s.send(&kmsg.SyncGroupRequest{
		Group: join.Group, Generation: joined.Generation, MemberID: joined.MemberID,
		InstanceID: join.InstanceID, ProtocolType: joined.ProtocolType, Protocol: joined.Protocol,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{
			{MemberID: joined.MemberID, MemberAssignment: assignment},
		},
	})
	return joined.MemberID
}

func classicGroups(_ *cluster, s *step) { s.joinAndSync(classicJoin(s.id, "i", nil), nil) }

func classicMembers(_ *cluster, s *step) {
	join := classicJoin("classic", s.id, make([]byte, 2000))
	join.RebalanceTimeoutMillis = 5 // the other members do not rejoin
	s.send(join)
}

func pendingMembers(_ *cluster, s *step) {
	join := classicJoin("pending", "", nil)
	join.InstanceID, join.RebalanceTimeoutMillis = nil, 5
	s.send(join)
	s.tolerate(kerr.MemberIDRequired)
}

// growingClassicMembers is admitted with little, and then adds metadata or an assignment.
func growingClassicMembers(_ *cluster, s *step) {
	member := s.joinAndSync(classicJoin(s.id, "i", nil), nil)
	metadata, assignment := make([]byte, 50_000), []byte(nil)
	if s.serial%2 == 0 {
		metadata, assignment = []byte("changed"), metadata
	}
	again := classicJoin(s.id, "i", metadata)
	again.MemberID = member
	s.joinAndSync(again, assignment)
}

func consumerJoin(group string, topics ...string) *kmsg.ConsumerGroupHeartbeatRequest {
	return &kmsg.ConsumerGroupHeartbeatRequest{
		Group: group, MemberID: "m", RebalanceTimeoutMillis: 300_000, SubscribedTopicNames: topics,
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
}

func newMember(s *step, join *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Request {
	join.MemberID = s.id
	return join
}

func growingSubscriptions(_ *cluster, s *step) {
	joined := s.send(consumerJoin(s.id, "t")).(*kmsg.ConsumerGroupHeartbeatResponse)
	s.send(&kmsg.ConsumerGroupHeartbeatRequest{
		Group: s.id, MemberID: "m", MemberEpoch: joined.MemberEpoch, RebalanceTimeoutMillis: -1,
		SubscribedTopicNames: elements(200, func(i int32) string {
			return s.id + newName(int64(i), short)
		}),
	})
}

// lateTopics has many groups subscribe to a topic, creates it, and has them all take their
// assignments. A group without partitions is small when the node admits it.
func lateTopics(_ *cluster, s *step) {
	type member struct {
		group string
		epoch int32
	}
	members := elements(50, func(i int32) member {
		group := s.id + newName(int64(i), short)
		joined := s.send(consumerJoin(group, s.id)).(*kmsg.ConsumerGroupHeartbeatResponse)
		return member{group, joined.MemberEpoch}
	})
	rejected := s.err
	s.err = nil
	s.createTopic(s.id, 40)
	for _, m := range members {
		if m.epoch > 0 {
			s.send(&kmsg.ConsumerGroupHeartbeatRequest{
				Group: m.group, MemberID: "m", MemberEpoch: m.epoch, RebalanceTimeoutMillis: -1,
			})
		}
	}
	if rejected != nil {
		s.err = rejected
	}
}

func streamsJoin(group, member string) *kmsg.StreamsGroupHeartbeatRequest {
	none := []kmsg.TaskIDs{}
	return &kmsg.StreamsGroupHeartbeatRequest{
		Group: group, MemberID: member, ProcessID: &member, RebalanceTimeoutMillis: 300_000,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		UserEndpoint: &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "h", Port: 1},
		ClientTags:   []kmsg.StreamsGroupHeartbeatRequestClientTag{{Key: "k", Value: "v"}},
		TaskOffsets:  []kmsg.TaskOffset{{SubtopologyID: "0"}},
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
				{SubtopologyID: "0", SourceTopics: []string{wide}},
			},
		},
	}
}

func shareJoin(group string) *kmsg.ShareGroupHeartbeatRequest {
	return &kmsg.ShareGroupHeartbeatRequest{
		GroupID: group, MemberID: "m", SubscribedTopicNames: []string{wide},
	}
}

func shareOffsets(_ *cluster, s *step) {
	type partition = kmsg.AlterShareGroupOffsetsRequestTopicPartition
	s.send(&kmsg.AlterShareGroupOffsetsRequest{GroupID: s.id,
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: wide,
			Partitions: elements(widePartitions,
				func(i int32) partition { return partition{Partition: i} })}}})
}

func shareStates(c *cluster, s *step) {
	type run = kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch
	s.send(&kmsg.InitializeShareGroupStateRequest{GroupID: s.id,
		Topics: []kmsg.InitializeShareGroupStateRequestTopic{{TopicID: c.topicIDs[wide],
			Partitions: make([]kmsg.InitializeShareGroupStateRequestTopicPartition, 1)}}})
	runs := elements(100, func(i int32) run {
		return run{FirstOffset: 2 * int64(i), LastOffset: 2 * int64(i), DeliveryCount: 1}
	})
	s.send(&kmsg.WriteShareGroupStateRequest{GroupID: s.id,
		Topics: []kmsg.WriteShareGroupStateRequestTopic{{TopicID: c.topicIDs[wide],
			Partitions: []kmsg.WriteShareGroupStateRequestTopicPartition{{StateBatches: runs}}}}})
}

func shareFetch(group string, topicID [16]byte, partitions int) *kmsg.ShareFetchRequest {
	type partition = kmsg.ShareFetchRequestTopicPartition
	return &kmsg.ShareFetchRequest{
		GroupID: &group, MemberID: new("m"), MaxBytes: 1, MaxRecords: 1, BatchSize: 1,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: topicID, Partitions: elements(partitions,
			func(i int32) partition { return partition{Partition: i} })}},
	}
}

func shareSessions(c *cluster, s *step) {
	shareOffsets(c, s)
	s.send(shareFetch(s.id, c.topicIDs[wide], widePartitions))
}

// emptiedPartitions fit into a session, but mostly do not exist.
const emptiedPartitions = 250

func emptiedShareSessions(c *cluster, s *step) {
	s.send(shareFetch(s.id, c.topicIDs["t"], emptiedPartitions))
	s.tolerate(kerr.UnknownTopicOrPartition)
	next := shareFetch(s.id, c.topicIDs["t"], 0)
	next.ShareSessionEpoch = 1
	next.ForgottenTopicsData = []kmsg.ShareFetchRequestForgottenTopicsData{
		{TopicID: c.topicIDs["t"], Partitions: indexes(emptiedPartitions)},
	}
	s.send(next)
}

func fetch(offset int64, partitions int) *kmsg.FetchRequest {
	type partition = kmsg.FetchRequestTopicPartition
	req := kmsg.NewPtrFetchRequest()
	req.Version = 12
	req.Topics = []kmsg.FetchRequestTopic{{Topic: wide, Partitions: elements(partitions,
		func(i int32) partition {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.FetchOffset, p.PartitionMaxBytes = i, offset, math.MaxInt32
			return p
		})}}
	return req
}

// fetchSessions reads nothing, because its offsets are out of range.
func fetchSessions(_ *cluster, s *step) {
	req := fetch(math.MaxInt32, widePartitions)
	req.SessionEpoch = 0
	s.send(req)
	s.tolerate(kerr.OffsetOutOfRange)
}

func emptiedFetchSessions(_ *cluster, s *step) {
	first, next := fetch(math.MaxInt32, emptiedPartitions), fetch(0, 0)
	first.SessionEpoch, next.SessionEpoch = 0, 1
	next.SessionID = s.send(first).(*kmsg.FetchResponse).SessionID
	s.tolerate(kerr.OffsetOutOfRange)
	next.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{
		{Topic: wide, Partitions: indexes(emptiedPartitions)[1:]},
	}
	s.send(next)
	s.tolerate(kerr.OffsetOutOfRange)
}

var manyMetrics = strings.Join(
	elements(2500, func(i int32) string { return newName(int64(i), short) }), ",")

// clientInstances all match one subscription with many metrics.
func clientInstances(_ *cluster, s *step) {
	if s.serial%connections == 0 {
		s.send(&kmsg.IncrementalAlterConfigsRequest{
			Resources: []subscription{newSubscription("one", "metrics", manyMetrics)},
		})
	}
	s.send(&kmsg.GetTelemetrySubscriptionsRequest{})
}

func (s *step) createTopic(name string, partitions int32) {
	s.send(&kmsg.CreateTopicsRequest{TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: name, NumPartitions: partitions, ReplicationFactor: -1},
	}})
}

func automaticTopics(_ *cluster, s *step) {
	s.send(&kmsg.MetadataRequest{Version: 9, AllowAutoTopicCreation: true,
		Topics: elements(100, func(i int32) kmsg.MetadataRequestTopic {
			return kmsg.MetadataRequestTopic{Topic: new(s.id + newName(int64(i), 200))}
		})})
	s.tolerate(kerr.LeaderNotAvailable)
	s.tolerate(kerr.UnknownTopicOrPartition)
}

func partitions(_ *cluster, s *step) {
	s.createTopic(s.id, 1)
	s.send(&kmsg.CreatePartitionsRequest{TimeoutMillis: 30_000,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: s.id, Count: 5}}})
}

func deletedTopics(_ *cluster, s *step) {
	s.createTopic(s.id, 1)
	s.send(&kmsg.DeleteTopicsRequest{TimeoutMillis: 30_000,
		Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &s.id}}})
}

// batch returns the entries of one request for settings, each with a name of its own.
func batch[T any](s *step, entry func(name string) T) []T {
	return elements(batchSize, func(i int32) T {
		return entry(newName(s.serial+int64(i)*maxSteps, short))
	})
}

const batchSize = 10

func groupConfigs(_ *cluster, s *step) {
	type resource = kmsg.AlterConfigsRequestResource
	s.send(&kmsg.AlterConfigsRequest{Resources: batch(s, func(name string) resource {
		return resource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name,
			Configs: []kmsg.AlterConfigsRequestResourceConfig{
				{Name: "share.auto.offset.reset", Value: new("earliest")},
			}}
	})})
}

type subscription = kmsg.IncrementalAlterConfigsRequestResource

func newSubscription(name, key, value string) subscription {
	return subscription{ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}}}
}

func subscriptions(_ *cluster, s *step) {
	s.send(&kmsg.IncrementalAlterConfigsRequest{Resources: batch(s, func(name string) subscription {
		return newSubscription(name, "metrics", name)
	})})
}

func acls(_ *cluster, s *step) {
	type acl = kmsg.CreateACLsRequestCreation
	s.send(&kmsg.CreateACLsRequest{Creations: batch(s, func(name string) acl {
		return acl{
			ResourceType: kmsg.ACLResourceTypeTransactionalId, ResourceName: "acl-" + name,
			ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed, Principal: "User:" + name,
			Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
		}
	})})
}

func quotas(_ *cluster, s *step) {
	type entry = kmsg.AlterClientQuotasRequestEntry
	s.send(&kmsg.AlterClientQuotasRequest{Entries: batch(s, func(name string) entry {
		return entry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1e9}},
		}
	})})
}

func credentials(_ *cluster, s *step) {
	type user = kmsg.AlterUserSCRAMCredentialsRequestUpsertion
	s.send(&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: batch(s, func(name string) user {
		return user{Name: name, Mechanism: 1, Iterations: 4096,
			Salt: []byte("salt"), SaltedPassword: make([]byte, 32)}
	})})
}

func tokens(_ *cluster, s *step) {
	s.send(&kmsg.CreateDelegationTokenRequest{MaxLifetimeMillis: -1,
		Renewers: []kmsg.CreateDelegationTokenRequestRenewer{
			{PrincipalType: "User", PrincipalName: s.id},
		},
	})
}

// largeRequests each take much of a share of the budget.
var largeRequests = []flood{
	{run: func(_ *cluster, s *step) { s.send(produce(-1, 12, make([]byte, 1_000_000))) }},
	{run: func(_ *cluster, s *step) { s.send(fetch(0, widePartitions)) }},
	{run: func(_ *cluster, s *step) { s.send(classicJoin(s.id, "i", make([]byte, 6<<20))) }},
	{run: func(_ *cluster, s *step) {
		s.send(&kmsg.MetadataRequest{Topics: elements(20_000,
			func(i int32) kmsg.MetadataRequestTopic {
				return kmsg.MetadataRequestTopic{Topic: new(newName(int64(i), 20))}
			})})
	}},
	{run: func(_ *cluster, s *step) {
		s.send(&kmsg.OffsetFetchRequest{Version: 7, Group: s.id,
			Topics: []kmsg.OffsetFetchRequestTopic{{Topic: wide, Partitions: indexes(60_000)}}})
	}},
}
