package api

import (
	"fmt"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// handlerTable is what answers each API key but those of controllerTable; nil: not served yet.
func handlerTable() []func(*call) {
	return []func(*call){
		kmsg.Produce:                               (*call).produce,
		kmsg.Fetch:                                 (*call).fetch,
		kmsg.ListOffsets:                           (*call).listOffsets,
		kmsg.Metadata:                              (*call).metadata,
		kmsg.OffsetCommit:                          (*call).offsetCommit,
		kmsg.OffsetFetch:                           (*call).offsetFetch,
		kmsg.FindCoordinator:                       (*call).findCoordinator,
		kmsg.JoinGroup:                             (*call).joinGroup,
		kmsg.Heartbeat:                             (*call).heartbeat,
		kmsg.LeaveGroup:                            (*call).leaveGroup,
		kmsg.SyncGroup:                             (*call).syncGroup,
		kmsg.DescribeGroups:                        (*call).describeGroups,
		kmsg.ListGroups:                            (*call).listGroups,
		kmsg.SASLHandshake:                         (*call).saslHandshake,
		kmsg.ApiVersions:                           (*call).apiVersions,
		kmsg.DeleteRecords:                         (*call).deleteRecords,
		kmsg.InitProducerID:                        (*call).initProducerID,
		kmsg.OffsetForLeaderEpoch:                  (*call).offsetForLeaderEpoch,
		kmsg.AddPartitionsToTxn:                    (*call).addPartitionsToTxn,
		kmsg.AddOffsetsToTxn:                       (*call).addOffsetsToTxn,
		kmsg.EndTxn:                                (*call).endTxn,
		kmsg.WriteTxnMarkers:                       (*call).writeTxnMarkers,
		kmsg.TxnOffsetCommit:                       (*call).txnOffsetCommit,
		kmsg.DescribeACLs:                          (*call).describeAcls,
		kmsg.DescribeConfigs:                       (*call).describeConfigs,
		kmsg.AlterReplicaLogDirs:                   (*call).alterReplicaLogDirs,
		kmsg.DescribeLogDirs:                       (*call).describeLogDirs,
		kmsg.SASLAuthenticate:                      (*call).saslAuthenticate,
		kmsg.DescribeDelegationToken:               (*call).describeDelegationToken,
		kmsg.DeleteGroups:                          (*call).deleteGroups,
		kmsg.OffsetDelete:                          (*call).offsetDelete,
		kmsg.DescribeClientQuotas:                  (*call).describeClientQuotas,
		kmsg.DescribeUserSCRAMCredentials:          (*call).describeUserScramCredentials,
		kmsg.Vote:                                  (*call).vote,
		kmsg.BeginQuorumEpoch:                      (*call).beginQuorumEpoch,
		kmsg.EndQuorumEpoch:                        (*call).endQuorumEpoch,
		kmsg.Envelope:                              (*call).envelope,
		kmsg.FetchSnapshot:                         (*call).fetchSnapshot,
		kmsg.DescribeCluster:                       (*call).describeCluster,
		kmsg.DescribeProducers:                     (*call).describeProducers,
		kmsg.DescribeTransactions:                  (*call).describeTransactions,
		kmsg.ListTransactions:                      (*call).listTransactions,
		kmsg.ConsumerGroupHeartbeat:                (*call).consumerGroupHeartbeat,
		kmsg.ConsumerGroupDescribe:                 (*call).consumerGroupDescribe,
		kmsg.GetTelemetrySubscriptions:             (*call).getTelemetrySubscriptions,
		kmsg.PushTelemetry:                         (*call).pushTelemetry,
		kmsg.ListConfigResources:                   (*call).listConfigResources,
		kmsg.DescribeTopicPartitions:               (*call).describeTopicPartitions,
		kmsg.ShareGroupHeartbeat:                   (*call).shareGroupHeartbeat,
		kmsg.ShareGroupDescribe:                    (*call).shareGroupDescribe,
		kmsg.ShareFetch:                            (*call).shareFetch,
		kmsg.ShareAcknowledge:                      (*call).shareAcknowledge,
		kmsg.UpdateRaftVoter:                       (*call).updateRaftVoter,
		kmsg.InitializeShareGroupState:             (*call).initializeShareGroupState,
		kmsg.ReadShareGroupState:                   (*call).readShareGroupState,
		kmsg.WriteShareGroupState:                  (*call).writeShareGroupState,
		kmsg.DeleteShareGroupState:                 (*call).deleteShareGroupState,
		kmsg.ReadShareGroupStateSummary:            (*call).readShareGroupStateSummary,
		kmsg.DescribeShareGroupOffsets:             (*call).describeShareGroupOffsets,
		kmsg.AlterShareGroupOffsets:                (*call).alterShareGroupOffsets,
		kmsg.DeleteShareGroupOffsets:               (*call).deleteShareGroupOffsets,
		kmsg.StreamsGroupHeartbeat:                 (*call).streamsGroupHeartbeat,
		kmsg.StreamsGroupDescribe:                  (*call).streamsGroupDescribe,
		kmsg.StreamsGroupTopologyDescriptionUpdate: (*call).streamsGroupTopologyDescriptionUpdate,
	}
}

// handlers is what answers each API key.
func handlers(ofController []controllerAPI) []func(*call) {
	all := handlerTable()
	all = append(all, make([]func(*call), max(0, len(ofController)-len(all)))...)
	for key, a := range ofController {
		if a != nil {
			invariant.Check(all[key] == nil, "%s is in two tables", kmsg.NameForKey(int16(key)))
			all[key] = a.handle
		}
	}
	return all
}

// served reports whether this server answers an API on the listener of that side.
func (s *Server) served(a wire.API, controllerSide bool) bool {
	onListener := a.Broker && !controllerSide || a.Controller && controllerSide
	return onListener && int(a.Key) < len(s.handlers) && s.handlers[a.Key] != nil
}

// dispatch hands a request to its handler, if this listener serves it.
func (k *call) dispatch() {
	key := k.req.Key
	if k.conn != nil && (k.conn.defers(k) || !k.conn.isLetIn(k)) {
		return
	}
	a, known := wire.Lookup(key)
	if !known || !k.server.served(a, k.controllerSide) {
		k.server.badRequest(fmt.Sprintf("%s is not served on listener %s", a.Name, k.listener))
		k.disconnect()
		return
	}
	if k.conn != nil && k.conn.holds(k) {
		return
	}
	k.beginWork()
	k.server.handlers[key](k)
	k.endWork()
}
