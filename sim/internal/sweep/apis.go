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
	after  []kmsg.Key // the APIs that prepare for it
	then   []kmsg.Key // the APIs that continue its protocol
	refine func(*draw, kmsg.Request)

	filters    bool // it lists everything unless a field says otherwise
	atomic     bool // one invalid part fails all parts
	lenient    bool // a part that does not exist is no error
	omits      bool // the results are not those of the request's parts
	asksOthers bool // it depends on other brokers, and returns UNKNOWN_SERVER_ERROR if they fail
	describe   func(*exchange, *metadata.Image, *facts)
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

func keys(all ...kmsg.Key) []kmsg.Key { return all }

var apis = map[kmsg.Key]api{
	// Records
	kmsg.Produce: {
		to: partitionLeader, refine: refines(produce), then: keys(kmsg.Fetch, kmsg.DescribeProducers),
	},
	kmsg.Fetch:                {reads: true, refine: refines(fetch)},
	kmsg.ListOffsets:          {reads: true},
	kmsg.OffsetForLeaderEpoch: {reads: true},
	kmsg.DescribeProducers:    {reads: true},
	kmsg.DeleteRecords:        {refine: refines(deleteRecords)},
	kmsg.AlterReplicaLogDirs:  {refine: refines(alterLogDirs), then: keys(kmsg.DescribeLogDirs)},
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
		refine: refines(reassign), then: keys(kmsg.ListPartitionReassignments, kmsg.ElectLeaders),
	},
	kmsg.ListPartitionReassignments: {reads: true},
	kmsg.UpdateFeatures:             {refine: refines(updateFeatures)},

	// Settings
	kmsg.DescribeConfigs: {
		reads: true, refine: refines(configsRequest), describe: describes(describeConfigs),
	},
	kmsg.AlterConfigs: {refine: refines(alterConfigs), then: keys(kmsg.DescribeConfigs)},
	kmsg.IncrementalAlterConfigs: {
		refine: refines(incrementalAlterConfigs),
		then:   keys(kmsg.DescribeConfigs, kmsg.IncrementalAlterConfigs, kmsg.ListConfigResources),
	},
	kmsg.ListConfigResources: {reads: true, describe: describes(describeResources)},
	kmsg.AlterClientQuotas: {
		refine: refines(alterQuotas),
		then:   keys(kmsg.DescribeClientQuotas, kmsg.CreateTopics),
	},
	kmsg.DescribeClientQuotas: {
		reads: true, refine: refines(quotasRequest), describe: describes(describeQuotas),
	},
	kmsg.AlterUserSCRAMCredentials: {
		refine: refines(alterCredentials),
		then:   keys(kmsg.DescribeUserSCRAMCredentials, kmsg.AlterUserSCRAMCredentials),
	},
	kmsg.DescribeUserSCRAMCredentials: {
		reads: true, refine: refines(credentialsRequest), describe: describes(describeCredentials),
	},
	kmsg.CreateACLs: {refine: refines(createACLs), then: keys(kmsg.DescribeACLs, kmsg.DeleteACLs)},
	kmsg.DeleteACLs: {refine: refines(deleteACLs)},
	kmsg.DescribeACLs: {
		reads: true, refine: refines(aclsRequest), describe: describes(describeACLs),
	},
	kmsg.GetTelemetrySubscriptions: {
		after: keys(kmsg.AlterConfigs), refine: onFirstBroker, then: keys(kmsg.PushTelemetry),
	},
	kmsg.PushTelemetry: {
		after:  keys(kmsg.AlterConfigs, kmsg.GetTelemetrySubscriptions),
		refine: onFirstBroker, then: keys(kmsg.PushTelemetry),
	},

	// Groups
	kmsg.JoinGroup: {group: classicGroup, refine: refines(joinGroup), then: inClassicGroup},
	kmsg.SyncGroup: {
		after: keys(kmsg.JoinGroup),
		group: classicGroup, then: inClassicGroup,
	},
	kmsg.Heartbeat: {
		after: keys(kmsg.JoinGroup, kmsg.SyncGroup),
		group: classicGroup,
	},
	kmsg.LeaveGroup: {
		after: keys(kmsg.JoinGroup),
		group: classicGroup,
	},
	kmsg.OffsetCommit:   {refine: refines(commitOffsets), then: afterCommit},
	kmsg.OffsetFetch:    {reads: true, lenient: true},
	kmsg.DescribeGroups: {reads: true},
	kmsg.ListGroups:     {reads: true, filters: true},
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
	kmsg.ShareGroupHeartbeat: {
		group: shareGroup, refine: refines(shareHeartbeat), then: inShareGroup,
	},
	kmsg.ShareGroupDescribe: {reads: true, group: shareGroup},
	kmsg.ShareFetch: {
		after: keys(kmsg.AlterShareGroupOffsets),
		group: shareGroup, to: partitionLeader, refine: refines(shareFetch), omits: true,
		asksOthers: true, then: keys(kmsg.ShareFetch, kmsg.ShareAcknowledge),
	},
	kmsg.ShareAcknowledge: {
		after: keys(kmsg.Produce, kmsg.ShareFetch),
		group: shareGroup, to: partitionLeader, refine: refines(shareAcknowledge),
	},
	kmsg.DescribeShareGroupOffsets: {
		reads: true, group: shareGroup, lenient: true, asksOthers: true,
	},
	kmsg.AlterShareGroupOffsets: {group: shareGroup, then: inShareGroup},
	kmsg.DeleteShareGroupOffsets: {
		after: keys(kmsg.AlterShareGroupOffsets),
		group: shareGroup,
	},
	kmsg.InitializeShareGroupState: {
		group: stateGroup, to: shareCoordinator, refine: onePartition, then: inShareState,
	},
	kmsg.WriteShareGroupState: {
		after: keys(kmsg.InitializeShareGroupState),
		group: stateGroup, to: shareCoordinator, refine: onePartition, then: inShareState,
	},
	kmsg.ReadShareGroupState: {
		after: keys(kmsg.InitializeShareGroupState),
		group: stateGroup, to: shareCoordinator, refine: onePartition,
	},
	kmsg.ReadShareGroupStateSummary: {group: stateGroup, to: shareCoordinator},
	kmsg.DeleteShareGroupState:      {group: stateGroup, to: shareCoordinator, lenient: true},

	// Transactions
	kmsg.InitProducerID: {refine: refines(initProducerID), then: inTransaction},
	kmsg.AddPartitionsToTxn: {
		after:  keys(kmsg.InitProducerID),
		atomic: true, refine: refines(addPartitions), then: inTransaction,
	},
	kmsg.AddOffsetsToTxn: {
		after: keys(kmsg.InitProducerID),
		group: simpleGroup, then: keys(kmsg.TxnOffsetCommit),
	},
	kmsg.TxnOffsetCommit: {
		after: keys(kmsg.InitProducerID, kmsg.AddOffsetsToTxn),
		to:    groupCoordinator, then: keys(kmsg.EndTxn, kmsg.OffsetFetch),
	},
	kmsg.EndTxn: {
		after: keys(kmsg.InitProducerID, kmsg.AddPartitionsToTxn),
		then:  keys(kmsg.EndTxn, kmsg.InitProducerID, kmsg.DescribeTransactions),
	},
	kmsg.WriteTxnMarkers:      {refine: refines(writeMarkers)},
	kmsg.DescribeTransactions: {reads: true},
	kmsg.ListTransactions:     {reads: true, filters: true},

	// Between nodes
	kmsg.Vote:               {refine: staleEpochs},
	kmsg.BeginQuorumEpoch:   {refine: staleEpochs},
	kmsg.EndQuorumEpoch:     {refine: staleEpochs},
	kmsg.FetchSnapshot:      {refine: staleEpochs},
	kmsg.DescribeQuorum:     {refine: aboutMetadataLog},
	kmsg.UpdateRaftVoter:    {refine: refines(updateVoter)},
	kmsg.Envelope:           {refine: refines(envelope)},
	kmsg.BrokerRegistration: {refine: refines(registerBroker)},
	kmsg.ControllerRegistration: {
		refine: refines(registerController), then: keys(kmsg.UnregisterController),
	},
	kmsg.UnregisterBroker:     {refine: refines(unregisterBroker)},
	kmsg.UnregisterController: {refine: refines(unregisterController)},
	kmsg.AlterPartition:       {refine: refines(alterPartition)},
	kmsg.AssignReplicasToDirs: {refine: refines(assignDirs)},
}
