package sweep

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// api is what the sweep knows of an API beyond its fields. The zero value is safe for a new API:
// its requests name only scratch resources and nodes that do not exist.
type api struct {
	reads  bool   // it changes nothing, so it may name the run's topics and groups, and null lists
	group  string // the scratch group of its protocol
	to     route
	then   []kmsg.Key // the APIs that continue its protocol
	refine func(*draw, kmsg.Request)

	atomic        bool // one invalid part fails all parts
	lenient       bool // a part that does not exist is no error
	omits         bool // the results are not those of the request's parts
	failsInFaults bool // it returns UNKNOWN_SERVER_ERROR when another node does not respond
	describe      func(*exchange, *metadata.Image, *facts)
}

// route is which broker serves a request. By default it is the coordinator of its transactional
// id, else that of its group, else the leader of its first partition.
type route int8

const (
	partitionLeader route = iota + 1
	groupCoordinator
	shareCoordinator
)

func apiOf(key int16) *api {
	if a, ok := apis[kmsg.Key(key)]; ok {
		return &a
	}
	return &api{}
}

// refines adapts a function with a typed request.
func refines[Q kmsg.Request](f func(*draw, Q)) func(*draw, kmsg.Request) {
	return func(d *draw, req kmsg.Request) { f(d, req.(Q)) }
}

// The APIs that continue each protocol. Each list has some that end the conversation.
var (
	inClassicGroup = []kmsg.Key{
		kmsg.JoinGroup, kmsg.SyncGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.OffsetCommit,
		kmsg.DescribeGroups, kmsg.LeaveGroup,
	}
	inConsumerGroup = []kmsg.Key{
		kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe,
		kmsg.OffsetCommit, kmsg.OffsetDelete, kmsg.TxnOffsetCommit,
	}
	inShareGroup = []kmsg.Key{
		kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe, kmsg.ShareFetch, kmsg.ShareAcknowledge,
		kmsg.DescribeShareGroupOffsets, kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets,
	}
	inStreamsGroup = []kmsg.Key{
		kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupDescribe,
		kmsg.StreamsGroupTopologyDescriptionUpdate, kmsg.OffsetCommit,
	}
	inShareState = []kmsg.Key{
		kmsg.WriteShareGroupState, kmsg.ReadShareGroupState, kmsg.ReadShareGroupStateSummary,
		kmsg.DeleteShareGroupState,
	}
	inTransaction = []kmsg.Key{
		kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.Produce, kmsg.EndTxn,
		kmsg.DescribeTransactions, kmsg.ListTransactions,
	}
	afterCommit = []kmsg.Key{kmsg.OffsetFetch, kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.DeleteGroups}
	afterCreate = []kmsg.Key{kmsg.Metadata, kmsg.CreatePartitions, kmsg.DeleteTopics}
)

func then(keys ...kmsg.Key) []kmsg.Key { return keys }

var apis = map[kmsg.Key]api{
	// Records
	kmsg.Produce: {
		to: partitionLeader, refine: refines(produce), then: then(kmsg.Fetch, kmsg.DescribeProducers),
	},
	kmsg.Fetch:                {reads: true, refine: refines(fetch)},
	kmsg.ListOffsets:          {reads: true},
	kmsg.OffsetForLeaderEpoch: {reads: true},
	kmsg.DescribeProducers:    {reads: true},
	kmsg.DeleteRecords:        {refine: refines(deleteRecords)},
	kmsg.AlterReplicaLogDirs:  {refine: refines(alterLogDirs), then: then(kmsg.DescribeLogDirs)},
	kmsg.DescribeLogDirs:      {reads: true, omits: true},

	// Topics and the cluster
	kmsg.Metadata: {
		reads: true, refine: refines(metadataRequest), describe: describes(describeMetadata),
	},
	kmsg.DescribeTopicPartitions: {reads: true, omits: true, describe: describes(describePartitions)},
	kmsg.DescribeCluster:         {reads: true, describe: describes(describeCluster)},
	kmsg.ApiVersions:             {reads: true, describe: describes(describeVersions)},
	kmsg.FindCoordinator:         {reads: true, describe: describes(describeCoordinators)},
	kmsg.CreateTopics:            {refine: refines(createTopics), then: afterCreate},
	kmsg.CreatePartitions:        {refine: refines(createPartitions)},
	kmsg.DeleteTopics:            {refine: refines(deleteTopics)},
	kmsg.ElectLeaders:            {refine: refines(electLeaders)},
	kmsg.AlterPartitionAssignments: {
		refine: refines(reassign), then: then(kmsg.ListPartitionReassignments, kmsg.ElectLeaders),
	},
	kmsg.ListPartitionReassignments: {reads: true},
	kmsg.UpdateFeatures:             {refine: refines(updateFeatures)},

	// Settings
	kmsg.DescribeConfigs: {
		reads: true, refine: refines(configsRequest), describe: describes(describeConfigs),
	},
	kmsg.AlterConfigs: {refine: refines(alterConfigs), then: then(kmsg.DescribeConfigs)},
	kmsg.IncrementalAlterConfigs: {
		refine: refines(incrementalAlterConfigs),
		then:   then(kmsg.DescribeConfigs, kmsg.IncrementalAlterConfigs, kmsg.ListConfigResources),
	},
	kmsg.ListConfigResources: {reads: true, describe: describes(describeResources)},
	kmsg.AlterClientQuotas:   {refine: refines(alterQuotas), then: then(kmsg.DescribeClientQuotas)},
	kmsg.DescribeClientQuotas: {
		reads: true, refine: refines(quotasRequest), describe: describes(describeQuotas),
	},
	kmsg.AlterUserSCRAMCredentials: {
		refine: refines(alterCredentials),
		then:   then(kmsg.DescribeUserSCRAMCredentials, kmsg.AlterUserSCRAMCredentials),
	},
	kmsg.DescribeUserSCRAMCredentials: {
		reads: true, refine: refines(credentialsRequest), describe: describes(describeCredentials),
	},
	kmsg.CreateACLs: {refine: refines(createACLs), then: then(kmsg.DescribeACLs, kmsg.DeleteACLs)},
	kmsg.DeleteACLs: {refine: refines(deleteACLs)},
	kmsg.DescribeACLs: {
		reads: true, refine: refines(aclsRequest), describe: describes(describeACLs),
	},
	kmsg.GetTelemetrySubscriptions: {refine: onFirstBroker, then: then(kmsg.PushTelemetry)},
	kmsg.PushTelemetry:             {refine: onFirstBroker, then: then(kmsg.PushTelemetry)},

	// Groups
	kmsg.JoinGroup:      {group: classicGroup, refine: refines(joinGroup), then: inClassicGroup},
	kmsg.SyncGroup:      {group: classicGroup, then: inClassicGroup},
	kmsg.Heartbeat:      {group: classicGroup},
	kmsg.LeaveGroup:     {group: classicGroup},
	kmsg.OffsetCommit:   {refine: refines(commitOffsets), then: afterCommit},
	kmsg.OffsetFetch:    {reads: true, lenient: true},
	kmsg.DescribeGroups: {reads: true},
	kmsg.ListGroups:     {reads: true},
	kmsg.ConsumerGroupHeartbeat: {
		group: consumerGroup, refine: refines(consumerHeartbeat), then: inConsumerGroup,
	},
	kmsg.ConsumerGroupDescribe: {reads: true, group: consumerGroup},
	kmsg.StreamsGroupHeartbeat: {
		group: streamsGroup, refine: refines(streamsHeartbeat), then: inStreamsGroup,
	},
	kmsg.StreamsGroupDescribe:                  {reads: true, group: streamsGroup},
	kmsg.StreamsGroupTopologyDescriptionUpdate: {group: streamsGroup},

	// Share groups
	kmsg.ShareGroupHeartbeat: {group: shareGroup, refine: refines(shareHeartbeat), then: inShareGroup},
	kmsg.ShareGroupDescribe:  {reads: true, group: shareGroup},
	kmsg.ShareFetch: {
		group: shareGroup, to: partitionLeader, refine: refines(shareFetch), omits: true,
		failsInFaults: true, then: then(kmsg.ShareFetch, kmsg.ShareAcknowledge),
	},
	kmsg.ShareAcknowledge: {group: shareGroup, to: partitionLeader, refine: refines(shareAcknowledge)},
	kmsg.DescribeShareGroupOffsets: {
		reads: true, group: shareGroup, lenient: true, failsInFaults: true,
	},
	kmsg.AlterShareGroupOffsets:     {group: shareGroup, then: inShareGroup},
	kmsg.DeleteShareGroupOffsets:    {group: shareGroup},
	kmsg.InitializeShareGroupState:  {group: stateGroup, to: shareCoordinator, then: inShareState},
	kmsg.WriteShareGroupState:       {group: stateGroup, to: shareCoordinator, then: inShareState},
	kmsg.ReadShareGroupState:        {group: stateGroup, to: shareCoordinator},
	kmsg.ReadShareGroupStateSummary: {group: stateGroup, to: shareCoordinator},
	kmsg.DeleteShareGroupState:      {group: stateGroup, to: shareCoordinator, lenient: true},

	// Transactions
	kmsg.InitProducerID:       {refine: refines(initProducerID), then: inTransaction},
	kmsg.AddPartitionsToTxn:   {atomic: true, refine: refines(addPartitions), then: inTransaction},
	kmsg.AddOffsetsToTxn:      {group: simpleGroup, then: then(kmsg.TxnOffsetCommit)},
	kmsg.TxnOffsetCommit:      {to: groupCoordinator, then: then(kmsg.EndTxn, kmsg.OffsetFetch)},
	kmsg.EndTxn:               {then: then(kmsg.EndTxn, kmsg.InitProducerID, kmsg.DescribeTransactions)},
	kmsg.WriteTxnMarkers:      {refine: refines(writeMarkers)},
	kmsg.DescribeTransactions: {reads: true},
	kmsg.ListTransactions:     {reads: true},

	// Between nodes
	kmsg.Vote:                   {refine: staleEpochs},
	kmsg.BeginQuorumEpoch:       {refine: staleEpochs},
	kmsg.EndQuorumEpoch:         {refine: staleEpochs},
	kmsg.FetchSnapshot:          {refine: staleEpochs},
	kmsg.DescribeQuorum:         {refine: aboutMetadataLog},
	kmsg.Envelope:               {refine: refines(envelope)},
	kmsg.BrokerRegistration:     {refine: refines(registerBroker)},
	kmsg.ControllerRegistration: {refine: refines(registerController), then: then(kmsg.UnregisterController)},
	kmsg.UnregisterBroker:       {refine: refines(unregisterBroker)},
	kmsg.UnregisterController:   {refine: refines(unregisterController)},
	kmsg.AlterPartition:         {refine: refines(alterPartition)},
	kmsg.AssignReplicasToDirs:   {refine: refines(assignDirs)},
}
