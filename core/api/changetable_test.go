package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/wire"
)

// unaudited are the APIs that never reach the audit log, by reason.
var unaudited = map[string]string{
	"it only reads": `Fetch ListOffsets OffsetFetch DescribeGroups ListGroups ApiVersions
		OffsetForLeaderEpoch DescribeAcls DescribeConfigs DescribeLogDirs DescribeDelegationToken
		ListPartitionReassignments DescribeClientQuotas DescribeUserScramCredentials DescribeQuorum
		FetchSnapshot DescribeCluster DescribeProducers DescribeTransactions ListTransactions
		ConsumerGroupDescribe ListConfigResources DescribeTopicPartitions ShareGroupDescribe
		ReadShareGroupState ReadShareGroupStateSummary StreamsGroupDescribe DescribeShareGroupOffsets`,
	"the request that it causes is audited": `Metadata FindCoordinator Envelope`,
	"it concerns the client's own session": `SaslHandshake SaslAuthenticate GetTelemetrySubscriptions
		PushTelemetry`,
	"it is a producer's traffic": `Produce AddPartitionsToTxn AddOffsetsToTxn EndTxn TxnOffsetCommit`,
	"it is a group member's traffic": `JoinGroup Heartbeat LeaveGroup SyncGroup ConsumerGroupHeartbeat
		ShareGroupHeartbeat ShareFetch ShareAcknowledge StreamsGroupHeartbeat
		StreamsGroupTopologyDescriptionUpdate`,
	"it is the traffic of nodes, and needs ClusterAction": `Vote BeginQuorumEpoch EndQuorumEpoch
		AlterPartition BrokerRegistration BrokerHeartbeat AllocateProducerIds ControllerRegistration
		AssignReplicasToDirs UpdateRaftVoter InitializeShareGroupState WriteShareGroupState
		DeleteShareGroupState`,
}

func TestEveryAPIIsAuditedOrExempt(t *testing.T) {
	var exempt []string
	for _, names := range unaudited {
		exempt = append(exempt, strings.Fields(names)...)
	}
	table := apiTable()
	for key, handler := range handlers(table) {
		name, isAudited := wire.KeyName(int16(key)), table[key].isChange || table[key].isChangeIf != nil
		if handler != nil && isAudited == slices.Contains(exempt, name) {
			t.Errorf("%s must be either audited or listed in unaudited; audited: %v", name, isAudited)
		}
	}
}
