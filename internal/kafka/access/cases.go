// Package access lists every API with the rights that it needs by Kafka's documentation. Tests ask as clients that have
// them and as clients that do not: of the core alone, and of a whole broker beside Apache Kafka.
package access

import (
	"reflect"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Case is a request and what it needs.
type Case struct {
	Needs        string       // rights, as in "Read Group g, Read Topic t"; after "or" others that do as well
	Request      kmsg.Request // of version 0 unless it means one version; then the highest is meant
	Lists        string       // the answer is a list, and has this if the client may see it
	AtController bool         // it is for the controllers' listener
}

// Cases has every API that is served. They are asked in this order, each in the end by a client that may. There is a topic t,
// and what Preparations make.
func Cases(topicID [16]byte) []Case {
	withGroup := func(req kmsg.Request) kmsg.Request {
		reflect.ValueOf(req).Elem().FieldByName("Group").SetString("g")
		return req
	}
	text := func(s string) *string { return &s }
	fetch := func(version int16, replica int32) kmsg.Request {
		req := fetchOf(version, topicID)
		req.MaxWaitMillis, req.ReplicaState.ID = 0, replica
		return req
	}
	txn := batch(record.BatchOptions{ProducerID: 7, Transactional: true})
	inTxn := produce(11, 1, "t", topicID, 0, txn)
	inTxn.TransactionID = text("x")
	created := kmsg.NewCreateTopicsRequestTopic()
	created.Topic, created.NumPartitions, created.ReplicationFactor = "new", 1, 1
	offsets := kmsg.NewOffsetCommitRequestTopic()
	offsets.Topic, offsets.TopicID, offsets.Partitions = "t", topicID, []kmsg.OffsetCommitRequestTopicPartition{kmsg.NewOffsetCommitRequestTopicPartition()}
	txnOffsets := kmsg.NewTxnOffsetCommitRequestTopic()
	txnOffsets.Topic, txnOffsets.TopicID, txnOffsets.Partitions = "t", topicID,
		[]kmsg.TxnOffsetCommitRequestTopicPartition{kmsg.NewTxnOffsetCommitRequestTopicPartition()}
	fetched := kmsg.NewOffsetFetchRequestGroup()
	fetched.Group, fetched.Topics = "g", []kmsg.OffsetFetchRequestGroupTopic{{Topic: "t", TopicID: topicID, Partitions: []int32{0}}}
	named := kmsg.NewMetadataRequestTopic()
	named.Topic = text("t")
	summoned := kmsg.NewMetadataRequestTopic()
	summoned.Topic = text("summoned")
	configs := func(kind kmsg.ConfigResourceType, name string) kmsg.Request {
		one := map[kmsg.ConfigResourceType]string{
			kmsg.ConfigResourceTypeTopic: "retention.ms", kmsg.ConfigResourceTypeBroker: "log.retention.ms",
			kmsg.ConfigResourceTypeGroupConfig: "consumer.session.timeout.ms",
		}[kind]
		return &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kind, ResourceName: name, ConfigNames: []string{one}},
		}}
	}
	altered := func(kind kmsg.ConfigResourceType, name string) kmsg.Request {
		return &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kind, ResourceName: name}}}
	}
	changed := func(kind kmsg.ConfigResourceType, name string) kmsg.Request {
		return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind, ResourceName: name}}}
	}
	const topicConfigs, brokerConfigs, loggerConfigs, groupConfigs = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger, kmsg.ConfigResourceTypeGroupConfig
	cases := []Case{
		{Needs: "Write Topic t", Request: produce(12, 1, "t", topicID, 0, batch(record.BatchOptions{ProducerID: -1}))},
		{Needs: "Write Topic t", Request: produce(13, 1, "t", topicID, 0, batch(record.BatchOptions{ProducerID: -1}))},
		{Needs: "Write TransactionalId x, Write Topic t", Request: inTxn},
		{Needs: "Read Topic t", Request: fetch(12, -1)},
		{Needs: "Read Topic t", Request: fetch(17, -1)},
		{Needs: "ClusterAction Cluster", Request: fetch(17, 1)},
		{Needs: "Describe Topic t", Request: &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}}}}}},
		{Needs: "Describe Topic t", Request: &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{named}}},
		{Needs: "Describe Topic t", Request: &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{TopicID: topicID}}}},
		{Needs: "Describe Topic t", Request: &kmsg.MetadataRequest{}, Lists: "t"},
		{Needs: "Describe Topic summoned, Create Topic summoned or Describe Topic summoned, Create Cluster",
			Request: &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{summoned}, AllowAutoTopicCreation: true}},
		{Needs: "Read Group g, Read Topic t", Request: &kmsg.OffsetCommitRequest{Group: "g", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{offsets}}},
		{Needs: "Read Group g, Read Topic t", Request: &kmsg.OffsetCommitRequest{Version: 9, Group: "g", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{offsets}}},
		{Needs: "Describe Group g, Describe Topic t", Request: &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{fetched}}},
		{Needs: "Describe Group g, Describe Topic t", Request: &kmsg.OffsetFetchRequest{Version: 7, Group: "g", Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "t", Partitions: []int32{0}}}}},
		{Needs: "Describe Group g, Describe Topic t", Request: &kmsg.OffsetFetchRequest{Version: 9, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g"}}}, Lists: "t"},
		{Needs: "Describe Group g", Request: &kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}}},
		{Needs: "Describe TransactionalId x", Request: &kmsg.FindCoordinatorRequest{CoordinatorType: 1, CoordinatorKeys: []string{"x"}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.FindCoordinatorRequest{CoordinatorType: 2, CoordinatorKeys: []string{sharestate.Key{Group: "s", Topic: topicID}.String()}}},
		{Needs: "Read Group g", Request: withGroup(kmsg.NewPtrJoinGroupRequest())},
		{Needs: "Read Group g", Request: withGroup(kmsg.NewPtrHeartbeatRequest())},
		{Needs: "Read Group g", Request: withGroup(kmsg.NewPtrLeaveGroupRequest())},
		{Needs: "Read Group g", Request: withGroup(kmsg.NewPtrSyncGroupRequest())},
		{Needs: "Describe Group g", Request: &kmsg.DescribeGroupsRequest{Groups: []string{"g"}}},
		{Needs: "Describe Cluster or Describe Group g", Request: &kmsg.ListGroupsRequest{}, Lists: "g"},
		{Request: kmsg.NewPtrSASLHandshakeRequest()},
		{Request: kmsg.NewPtrApiVersionsRequest()},
		{Request: kmsg.NewPtrSASLAuthenticateRequest()},
		{Needs: "Create Cluster or Create Topic new", Request: &kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, ValidateOnly: true, Topics: []kmsg.CreateTopicsRequestTopic{created}}},
		{Needs: "Delete Topic t", Request: &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000, Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "t", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 0}}}}}},
		{Needs: "Write TransactionalId x", Request: &kmsg.InitProducerIDRequest{TransactionalID: text("x"), ProducerID: -1, ProducerEpoch: -1, TransactionTimeoutMillis: 1000}},
		{Needs: "IdempotentWrite Cluster or Write Topic t", Request: &kmsg.InitProducerIDRequest{ProducerID: -1, ProducerEpoch: -1}},
		{Needs: "ClusterAction Cluster or Describe Topic t", Request: &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{CurrentLeaderEpoch: -1}}}}}},
		{Needs: "Write TransactionalId x, Write Topic t", Request: &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "x", Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "t", Partitions: []int32{0}}}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.AddPartitionsToTxnRequest{Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{TransactionalID: "x"}}}},
		{Needs: "Write TransactionalId x, Read Group g", Request: &kmsg.AddOffsetsToTxnRequest{TransactionalID: "x", Group: "g"}},
		{Needs: "Write TransactionalId x", Request: &kmsg.EndTxnRequest{TransactionalID: "x"}},
		{Needs: "Alter Cluster or ClusterAction Cluster", Request: &kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: 4000, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "t", Partitions: []int32{0}}}}}}},
		{Needs: "Write TransactionalId x, Read Group g, Read Topic t", Request: &kmsg.TxnOffsetCommitRequest{TransactionalID: "x", Group: "g", Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{txnOffsets}}},
		{Needs: "Describe Cluster", Request: &kmsg.DescribeACLsRequest{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}},
		{Needs: "Alter Cluster", Request: &kmsg.CreateACLsRequest{Creations: ACLs(auth.User("nobody"), "*", []string{"Read Topic nothing"})}},
		{Needs: "Alter Cluster", Request: &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{
			{ResourceType: 1, ResourceName: text("nothing"), ResourcePatternType: 1, Operation: 1, PermissionType: 1}}}},
		{Needs: "DescribeConfigs Cluster", Request: configs(brokerConfigs, "1")},
		{Needs: "DescribeConfigs Cluster", Request: configs(loggerConfigs, "1")},
		{Needs: "DescribeConfigs Cluster", Request: configs(kmsg.ConfigResourceTypeClientMetrics, "m")},
		{Needs: "DescribeConfigs Topic t", Request: configs(topicConfigs, "t")},
		{Needs: "DescribeConfigs Group g", Request: configs(groupConfigs, "g")},
		{Needs: "AlterConfigs Cluster", Request: altered(brokerConfigs, "1")},
		{Needs: "AlterConfigs Topic t", Request: altered(topicConfigs, "t")},
		{Needs: "AlterConfigs Group g", Request: altered(groupConfigs, "g")},
		{Needs: "Alter Cluster", Request: &kmsg.AlterReplicaLogDirsRequest{Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: "d", Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "t", Partitions: []int32{0}}}}}}},
		{Needs: "Describe Cluster", Request: kmsg.NewPtrDescribeLogDirsRequest()},
		{Needs: "Alter Topic t", Request: &kmsg.CreatePartitionsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "t", Count: 2}}, ValidateOnly: true}},
		{Needs: "Alter Cluster", Request: kmsg.NewPtrElectLeadersRequest()},
		{Needs: "AlterConfigs Cluster", Request: changed(brokerConfigs, "1")},
		{Needs: "AlterConfigs Cluster", Request: changed(loggerConfigs, "1")},
		{Needs: "AlterConfigs Topic t", Request: changed(topicConfigs, "t")},
		{Needs: "AlterConfigs Group g", Request: changed(groupConfigs, "g")},
		{Needs: "Alter Cluster", Request: kmsg.NewPtrAlterPartitionAssignmentsRequest()},
		{Needs: "Describe Cluster", Request: kmsg.NewPtrListPartitionReassignmentsRequest()},
		{Needs: "Delete Group g, Read Topic t", Request: &kmsg.OffsetDeleteRequest{Group: "g", Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}}},
		{Needs: "DescribeConfigs Cluster", Request: kmsg.NewPtrDescribeClientQuotasRequest()},
		{Needs: "AlterConfigs Cluster", Request: &kmsg.AlterClientQuotasRequest{Entries: make([]kmsg.AlterClientQuotasRequestEntry, 1)}},
		{Needs: "Describe Cluster", Request: &kmsg.DescribeUserSCRAMCredentialsRequest{Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{{Name: "nobody"}}}},
		{Needs: "Alter Cluster", Request: &kmsg.AlterUserSCRAMCredentialsRequest{Deletions: make([]kmsg.AlterUserSCRAMCredentialsRequestDeletion, 1)}},
		{Needs: "Describe Cluster", Request: kmsg.NewPtrDescribeQuorumRequest()},
		{Needs: "Alter Cluster", Request: &kmsg.UpdateFeaturesRequest{ValidateOnly: true}},
		{Request: kmsg.NewPtrDescribeClusterRequest()},
		{Needs: "Read Topic t", Request: &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "t", Partitions: []int32{0}}}}},
		{Needs: "Alter Cluster", Request: &kmsg.UnregisterBrokerRequest{BrokerID: 99}},
		{Needs: "Describe TransactionalId x", Request: &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{"x"}}},
		{Needs: "Describe TransactionalId x", Request: &kmsg.ListTransactionsRequest{DurationFilterMillis: -1}, Lists: "x"},
		{Needs: "Read Group h, Describe Topic t", Request: &kmsg.ConsumerGroupHeartbeatRequest{
			Group: "h", MemberID: "m", RebalanceTimeoutMillis: 1000, SubscribedTopicNames: []string{"t"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}},
		{Needs: "Describe Group h, Describe Topic t", Request: &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"h"}}},
		{Needs: "Read Group s, Describe Topic t", Request: &kmsg.ShareGroupHeartbeatRequest{GroupID: "s", MemberID: "m", SubscribedTopicNames: []string{"t"}}},
		{Needs: "Describe Group s, Describe Topic t", Request: &kmsg.ShareGroupDescribeRequest{GroupIDs: []string{"s"}}},
		{Needs: "Read Group s, Read Topic t", Request: shareFetch("s", topicID)},
		{Needs: "Read Group s", Request: &kmsg.ShareAcknowledgeRequest{GroupID: text("s"), MemberID: text("m"), ShareSessionEpoch: -1}},
		{Needs: "Describe Group s, Describe Topic t", Request: &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{
			{GroupID: "s", Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: "t", Partitions: []int32{0}}}}}}},
		{Needs: "Read Group n, Read Topic t", Request: &kmsg.AlterShareGroupOffsetsRequest{GroupID: "n", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
			{Topic: "t", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}}}}}},
		{Needs: "Delete Group n, Read Topic t", Request: &kmsg.DeleteShareGroupOffsetsRequest{GroupID: "n", Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "t"}}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.InitializeShareGroupStateRequest{GroupID: "states", Topics: []kmsg.InitializeShareGroupStateRequestTopic{
			{TopicID: topicID, Partitions: make([]kmsg.InitializeShareGroupStateRequestTopicPartition, 1)}}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.ReadShareGroupStateRequest{GroupID: "states", Topics: []kmsg.ReadShareGroupStateRequestTopic{
			{TopicID: topicID, Partitions: make([]kmsg.ReadShareGroupStateRequestTopicPartition, 1)}}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.WriteShareGroupStateRequest{GroupID: "states", Topics: []kmsg.WriteShareGroupStateRequestTopic{
			{TopicID: topicID, Partitions: make([]kmsg.WriteShareGroupStateRequestTopicPartition, 1)}}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.DeleteShareGroupStateRequest{GroupID: "states", Topics: []kmsg.DeleteShareGroupStateRequestTopic{
			{TopicID: topicID, Partitions: make([]kmsg.DeleteShareGroupStateRequestTopicPartition, 1)}}}},
		{Needs: "ClusterAction Cluster", Request: &kmsg.ReadShareGroupStateSummaryRequest{GroupID: "states", Topics: []kmsg.ReadShareGroupStateSummaryRequestTopic{
			{TopicID: topicID, Partitions: make([]kmsg.ReadShareGroupStateSummaryRequestTopicPartition, 1)}}}},
		{Needs: "Read Group app, Describe Topic t", Request: streamsHeartbeat("m", "t")},
		{Needs: "Read Group app", Request: &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{
			Group: "app", MemberID: "m",
		}},
		{Needs: "Alter Cluster", Request: &kmsg.UnregisterControllerRequest{ControllerID: 99}},
		{
			Needs:   "Describe Group app, Describe Topic t",
			Request: &kmsg.StreamsGroupDescribeRequest{Groups: []string{"app"}},
		},
		{Request: kmsg.NewPtrGetTelemetrySubscriptionsRequest()},
		{Request: kmsg.NewPtrPushTelemetryRequest()},
		{Needs: "DescribeConfigs Cluster", Request: kmsg.NewPtrListConfigResourcesRequest()},
		{Needs: "Describe Topic t", Request: &kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 10, Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: "t"}}}},
		{Needs: "Describe Topic t", Request: &kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 10}, Lists: "t"},
		{Needs: "Delete Group g", Request: &kmsg.DeleteGroupsRequest{Groups: []string{"g"}}},
		{Needs: "Delete Cluster or Delete Topic t", Request: &kmsg.DeleteTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: text("t")}}}},
		{Request: kmsg.NewPtrCreateDelegationTokenRequest()}, // as on any listener without a login
		{Request: kmsg.NewPtrRenewDelegationTokenRequest()},
		{Request: kmsg.NewPtrExpireDelegationTokenRequest()},
		{Request: kmsg.NewPtrDescribeDelegationTokenRequest()},
	}
	for _, req := range []kmsg.Request{
		kmsg.NewPtrFetchRequest(), kmsg.NewPtrVoteRequest(), kmsg.NewPtrBeginQuorumEpochRequest(), kmsg.NewPtrEndQuorumEpochRequest(), kmsg.NewPtrAlterPartitionRequest(),
		kmsg.NewPtrEnvelopeRequest(), kmsg.NewPtrFetchSnapshotRequest(), kmsg.NewPtrBrokerRegistrationRequest(), kmsg.NewPtrBrokerHeartbeatRequest(),
		kmsg.NewPtrAllocateProducerIDsRequest(), kmsg.NewPtrAssignReplicasToDirsRequest(), kmsg.NewPtrUpdateRaftVoterRequest(),
		kmsg.NewPtrControllerRegistrationRequest(),
	} {
		cases = append(cases, Case{Needs: "ClusterAction Cluster", Request: req, AtController: true})
	}
	for _, req := range []kmsg.Request{kmsg.NewPtrAddRaftVoterRequest(), kmsg.NewPtrRemoveRaftVoterRequest(), &kmsg.DescribeClusterRequest{EndpointType: 2}} {
		cases = append(cases, Case{Needs: "Alter Cluster", Request: req, AtController: true})
	}
	return cases
}
