package daemon

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/storage"
)

// eventLine is how the log tells an operator of an event.
type eventLine struct {
	logger  string
	level   level
	text    func(n *node, e *event.Event) string
	levelOf func(n *node, e *event.Event) level // where events of the kind differ in that; nil: all have level
	// repeats: the same thing happens again and again while its reason lasts.
	repeats bool
}

// says is a line with fields of the event in it.
func says(logger string, at level, format string, fields ...func(e *event.Event) any) eventLine {
	return eventLine{logger: logger, level: at, text: func(_ *node, e *event.Event) string {
		values := make([]any, len(fields))
		for i, field := range fields {
			values[i] = field(e)
		}
		return fmt.Sprintf(format, values...)
	}}
}

func partition(e *event.Event) any { return e.Partition }
func peer(e *event.Event) any      { return e.Peer }
func epoch(e *event.Event) any     { return e.Epoch }
func offset(e *event.Event) any    { return e.Offset }
func length(e *event.Event) any    { return e.Len }
func note(e *event.Event) any      { return e.Note }

// last is the highest offset that an event covers.
func last(e *event.Event) any { return e.Offset + e.Len - 1 }

// skew words by how much a clock is ahead.
func skew(e *event.Event) any {
	d := (time.Duration(e.Len) * time.Millisecond).Round(time.Second)
	if d < 0 {
		return d.Abs().String() + " behind"
	}
	return d.String() + " ahead of"
}

// eventLines has every kind of event. Lines from INFO on say what to do, if anything has to be done.
var eventLines = [event.NumKinds]eventLine{
	event.NodeStarting: says(loggerServer, levelDebug, "starting the node"),
	event.NodeReady:    says(loggerServer, levelDebug, "all listeners accept requests"),
	event.NodeStopping: says(loggerServer, levelInfo, "starting controlled shutdown: moving "+
		"this broker's leaderships to other brokers"),
	event.NodeStopped:  says(loggerServer, levelInfo, "the shutdown is complete"),
	event.LogDirFailed: {logger: loggerLog, level: levelFatal, text: logDirFailed},
	event.LogDirOffline: {logger: loggerLog, level: levelError, text: func(n *node, e *event.Event) string {
		return fmt.Sprintf("a log directory and its partitions are offline: %s. The node keeps "+
			"running with its other directories; restart it when the disk is repaired", n.withContainerHint(e.Note))
	}},
	event.ClockWrong: says(loggerServer, levelWarn, "this machine's wall clock is %s that of "+
		"most nodes, so the node uses their time. Synchronize the clock, for example with NTP", skew),
	event.ClockDisputed: says(loggerServer, levelWarn, "this machine's wall clock is %s another "+
		"node's, and neither has a majority, so the node waits. Synchronize the wrong clock, or "+
		"start another node", skew),
	event.ClockRight:      says(loggerServer, levelInfo, "the node uses this machine's wall clock again"),
	event.BadRequest:      says(loggerNetwork, levelWarn, "%s", note),
	event.AccessDenied:    says(loggerAuthorizer, levelInfo, "%s", note),
	event.ClientThrottled: says(loggerNetwork, levelInfo, "%s", note),
	event.RequestAnswered: says(loggerRequests, levelDebug, "%s", note),
	event.ConnectionLost:  {logger: loggerNetwork, level: levelWarn, text: connectionLost, repeats: true},

	event.Appended: says(loggerLog, levelTrace,
		"%s: appended offsets %d to %d in epoch %d", partition, offset, last, epoch),
	event.Written: says(loggerLog, levelTrace, "%s: wrote up to offset %d", partition, offset),
	event.Truncated: says(loggerLog, levelInfo,
		"truncated %s to offset %d: the log diverged from the leader's, or ends before the "+
			"remote segments", partition, offset),
	event.Recovered: {logger: loggerLog, level: levelWarn, text: recovered,
		levelOf: func(_ *node, e *event.Event) level { return levelIf(e.Len == 0, levelDebug, levelWarn) }},
	event.LogStartMoved: says(loggerLog, levelDebug, "%s: moved the log start offset to %d", partition, offset),
	event.SegmentRolled: says(loggerLog, levelDebug, "%s: rolled a new segment at offset %d", partition, offset),
	event.CleaningBegan: says(loggerCleaner, levelDebug,
		"compacting %s: offsets %d to %d are dirty", partition, offset, last),
	event.BatchRetained: says(loggerCleaner, levelTrace,
		"%s: compaction retained records of offsets %d to %d", partition, offset, last),
	event.SegmentsReplaced: says(loggerCleaner, levelDebug,
		"compacted %s from offset %d to %d", partition, offset, last),

	event.HighWatermark: says(loggerStateChange, levelTrace, "%s: moved the high watermark to %d", partition, offset),
	event.BecameLeader: says(loggerStateChange, levelDebug,
		"became leader of %s in epoch %d, which starts at offset %d", partition, epoch, offset),
	event.BecameFollower: {logger: loggerStateChange, level: levelDebug, text: becameFollower},
	event.ReplicaOffline: says(loggerStateChange, levelDebug,
		"the replica of %s is offline: its log or a log directory failed", partition),
	event.BrokerImpaired: {logger: loggerStateChange, level: levelWarn, text: brokerImpaired},
	event.Diverged: says(loggerStateChange, levelDebug,
		"%s diverged from the log of its leader, broker %d, where epoch %d ends at offset %d",
		partition, peer, epoch, offset),
	event.IsrProposed: says(loggerStateChange, levelDebug,
		"%s: proposed the ISR %s", partition, note),
	event.IsrCommitted: says(loggerStateChange, levelInfo, "%s: the ISR changed to %s", partition, note),
	event.IsrRejected: says(loggerStateChange, levelDebug,
		"%s: the controller rejected the proposed ISR: %s", partition, note),
	event.HandOverRequested: says(loggerStateChange, levelDebug,
		"%s: requested the election of another leader: %s", partition, note),
	event.LeaderHandedOver: says(loggerController, levelWarn,
		"%s: elected broker %d, in place of its leader %d: %s", partition, length, peer, note),
	event.HandOverWithheld: says(loggerController, levelWarn,
		"broker %d keeps its partitions: %s", peer, note),
	event.MemoryShort:   says(loggerServer, levelWarn, "%s", note),
	event.StateGrown:    says(loggerServer, levelWarn, "%s", note),
	event.StateRejected: says(loggerServer, levelWarn, "%s", note),
	event.LinkStalled: says(loggerStateChange, levelWarn, "the link to node %d is stalled: %s. "+
		"Check the network's packet loss, MTU and bandwidth", peer, note),
	event.LinkRecovered: says(loggerStateChange, levelInfo,
		"the link to node %d at %s has recovered", peer, note),
	event.NodeCutOff: says(loggerController, levelWarn, "node %d is cut off: %s", peer, note),
	event.DiskHanging: says(loggerLog, levelError, "a disk hangs: %s has not ended after %d ms, "+
		"and a log waits for it. Check the device; the node recovers without a restart", note, length),
	event.DiskResponding: says(loggerLog, levelInfo,
		"the disk responds again: %s ended after at least %d ms", note, length),
	event.BrokerDemoted: {logger: loggerController, level: levelWarn, text: brokerDemoted},
	event.DemotionEnded: {logger: loggerController, level: levelInfo, text: demotionEnded},
	event.ReplicaThrottled: says(loggerStateChange, levelDebug,
		"%s: the %s throttled the replication to broker %d, which is at offset %d", partition, note, peer, offset),
	event.ReplicaRemoved: says(loggerStateChange, levelDebug, "removed the replica of %s from "+
		"this broker", partition),

	event.RaftBecame: says(loggerRaft, levelDebug,
		"this node is %s in epoch %d of the quorum, whose leader is %d", note, epoch, peer),
	event.RaftVoted: says(loggerRaft, levelDebug, "voted for %d in epoch %d", peer, epoch),
	event.RaftHighWatermark: says(loggerRaft, levelTrace, "committed the metadata log up to "+
		"offset %d", offset),
	event.RaftTruncated: says(loggerRaft, levelDebug, "truncated the metadata log to "+
		"offset %d", offset),
	event.SnapshotWritten: says(loggerRaft, levelDebug, "wrote a metadata snapshot at offset %d", offset),
	event.SnapshotLoaded: says(loggerRaft, levelDebug, "loaded a metadata snapshot at "+
		"offset %d", offset),
	event.RaftVoters: {logger: loggerRaft, level: levelInfo, text: func(_ *node, e *event.Event) string {
		if e.Note == "" {
			return "this node does not know the voters yet: it queries " +
				"controller.quorum.bootstrap.servers"
		}
		return "the voters are " + e.Note
	}},
	event.RaftProbation: {logger: loggerRaft, level: levelWarn, text: probation,
		levelOf: func(_ *node, e *event.Event) level {
			return levelIf(e.Note == "behind" || e.Note == "copied", levelWarn, levelInfo)
		}},

	event.MetadataSetAside: {logger: loggerRaft, level: levelWarn, text: metadataSetAside,
		levelOf: func(_ *node, e *event.Event) level {
			return levelIf(e.Peer >= 0 || e.Note == "", levelWarn, levelInfo)
		}},

	event.MetadataApplied: says(loggerServer, levelTrace, "applied the metadata up to offset %d", offset),
	event.ControllerActive: says(loggerController, levelInfo, "became the active controller in "+
		"epoch %d", epoch),
	event.ControllerResigned: says(loggerController, levelInfo,
		"resigned as the active controller of epoch %d", epoch),
	event.BrokerRegistered: says(loggerController, levelInfo, "registered broker %d", peer),
	event.BrokerFenced: {logger: loggerController, text: brokerFenced,
		levelOf: func(n *node, e *event.Event) level { return levelIf(n.hasSaidGoodbye(e.Peer), levelInfo, levelWarn) }},
	event.BrokerFencedEarly:  {logger: loggerController, level: levelWarn, text: brokerFencedEarly},
	event.EarlyFenceWithheld: {logger: loggerController, level: levelWarn, text: earlyFenceWithheld},
	event.BrokerProvedAlive:  {logger: loggerController, level: levelWarn, text: brokerProvedAlive},
	event.BrokerRestartedEarly: says(loggerController, levelInfo,
		"broker %d has restarted, and its old session ends early: %s", peer, note),
	event.BrokerUnfenced: says(loggerController, levelInfo, "unfenced broker %d: it serves clients", peer),
	event.PartitionChanged: says(loggerController, levelDebug,
		"%s has leader %d in epoch %d: %s", partition, peer, epoch, note),
	event.UncleanElection:   {logger: loggerController, text: uncleanElection, levelOf: uncleanElectionLevel},
	event.RecoveryWaiting:   {logger: loggerController, level: levelWarn, text: recoveryWaiting},
	event.LogsCompared:      {logger: loggerController, level: levelWarn, text: logsCompared},
	event.CommittedSetAside: {logger: loggerLog, level: levelWarn, text: committedSetAside},

	event.CoordinatorLoaded: says(loggerCoordinator, levelDebug,
		"loaded the coordinator of %s", partition),
	event.CoordinatorUnloaded: says(loggerCoordinator, levelDebug,
		"unloaded the coordinator of %s", partition),

	event.MemberJoined: says(loggerCoordinator, levelDebug, "member %s joined %s", memberOf, groupOf),
	event.MemberLeft:   {logger: loggerCoordinator, level: levelDebug, text: memberLeft},
	event.MemberExpired: says(loggerCoordinator, levelInfo,
		"a member of %s expired: %s", groupOf, reasonOf),
	event.RebalanceBegan: says(loggerCoordinator, levelInfo,
		"%s began a rebalance in epoch %d: %s", groupOf, epoch, reasonOf),
	event.GroupAssigned: says(loggerCoordinator, levelDebug,
		"%s has a new assignment in epoch %d (members: %d)", groupOf, epoch, length),
	event.GroupStable: says(loggerCoordinator, levelInfo,
		"%s rebalanced and is stable in epoch %d (members: %d)", groupOf, epoch, length),
	event.GroupEmpty:   says(loggerCoordinator, levelInfo, "%s is empty in epoch %d", groupOf, epoch),
	event.GroupDeleted: says(loggerCoordinator, levelInfo, "deleted %s: %s", groupOf, reasonOf),
	event.OffsetsExpired: says(loggerCoordinator, levelWarn, "expired %d committed offsets of %s: "+
		"they were unused for seven days, and the clients' state fills half of memory.state.max.bytes",
		length, groupOf),

	event.TransactionBegan: says(loggerCoordinator, levelDebug,
		"began a transaction of %s", transactionOf),
	event.TransactionCommitted: says(loggerCoordinator, levelDebug,
		"committed the transaction of %s (partitions: %d)", transactionOf, length),
	event.TransactionAborted: transactionAborted(),
	event.TransactionCompleted: says(loggerCoordinator, levelDebug,
		"wrote all transaction markers of %s (partitions: %d)", transactionOf, length),
	event.ProducerDisconnected: says(loggerNetwork, levelWarn,
		"closed the connection of %s from %s, which may wait for a former group coordinator: no "+
			"EndTxn in the %d ms since its AddOffsetsToTxn", transactionOf, note, length),

	event.TopicCreated: says(loggerController, levelInfo,
		"created topic %s (partitions: %d)", topicOf, length),
	event.TopicDeleted: says(loggerController, levelInfo,
		"deleted topic %s (partitions: %d)", topicOf, length),
	event.PartitionsAdded: says(loggerController, levelInfo,
		"added partitions to topic %s (new partitions: %d)", topicOf, length),
	event.ReplicationRaised: says(loggerController, levelInfo, "%s", note),
	event.InternalTopicFailed: {logger: loggerCoordinator, level: levelWarn, repeats: true,
		text: func(_ *node, e *event.Event) string {
			if e.Len < 0 {
				return fmt.Sprintf("cannot create topic %s: %s", e.Topic, e.Note)
			}
			return fmt.Sprintf("cannot create internal topic %s: %s", e.Topic, e.Note)
		}},

	event.DiskFull: {logger: loggerLog, level: levelError, text: func(n *node, e *event.Event) string {
		return fmt.Sprintf("no space left in log directory %s: writes are rejected until space "+
			"is freed (%s)",
			n.data, e.Note)
	}},
	event.DiskHasRoom: {logger: loggerLog, level: levelInfo, text: func(n *node, _ *event.Event) string {
		return fmt.Sprintf("log directory %s has space again", n.data)
	}},
	event.LogsOpening: says(loggerLog, levelInfo, "loaded %d of %d logs in %s", offset, length, note),
	event.LogSetAside: {logger: loggerLog, level: levelWarn, text: logSetAside},
	event.LogTakenBack: says(loggerLog, levelInfo,
		"partition %s is in the cluster's metadata again: restored its records from %s", partition, note),
	event.LogAdopted: says(loggerLog, levelInfo,
		"partition %s has no partition.metadata: its %d offsets are assigned to the topic of "+
			"the same name",
		partition, offset),
	event.StraysFound: says(loggerLog, levelInfo,
		"%s has records of %d stray partitions, which the broker does not use and "+
			"has set aside earlier: see its directories *-stray", note, length),
	event.RecordsSetAside: says(loggerLog, levelError,
		"truncated %s to offset %d, and moved %d valid records out of the log: %s. Save that "+
			"directory if you need the records: retention may delete it", partition, offset, length, note),
	event.CopyExpired: says(loggerLog, levelInfo,
		"deleting %s/%s: this copy of removed records has expired by retention.ms", partition, note),
	event.RecordsCorrupt: {logger: loggerLog, level: levelError, text: recordsCorrupt},
	event.FileCorrupt:    {logger: loggerLog, level: levelWarn, text: fileCorrupt},
	event.JournalReplayed: says(loggerLog, levelInfo,
		"replayed the journal of %s: %d appends to %d segments", note, length, offset),
	event.RecordsRepaired: says(loggerLog, levelWarn,
		"%s. The corrupt segment is kept as %s, until you or retention delete it",
		repairOutcome, note),
	event.RepairFailed: repeating(says(loggerLog, levelError,
		"cannot repair the corrupt records of %s: %s. The broker keeps all other records, and "+
			"retries. Start the replicas that are down. Otherwise restore these records from a "+
			"backup or cut them out, with lockstepd verify: see docs/corruption.md", partition, note)),
	event.FetchRejected: repeating(says(loggerLog, levelError,
		"rejected corrupt records of %s at offset %d from leader %d: %s", partition, offset, peer,
		note)),
	event.SendFailed: says(loggerLog, levelError,
		"cannot send records of %s: %s. The broker checks the segment, and no longer uses sendfile "+
			"for it", partition, note),
	event.BatchOversized: repeating(says(loggerLog, levelWarn,
		"the batch of %s at offset %d exceeds this node's limit for decompression: %s. No record "+
			"is lost; raise memory.max.bytes", partition, offset, note)),
	event.Uncleanable: says(loggerCleaner, levelError,
		"cannot compact %s from offset %d: %s. The log keeps all its records; the cleaner "+
			"retries after a repair or a restart",
		partition, offset, note),

	event.LocalStartMoved: says(loggerRemote, levelDebug,
		"%s: deleted copied segments and moved the local start offset to %d", partition, offset),
	event.RemoteCopyFinished: says(loggerRemote, levelDebug, "copied %s", remoteSegment),
	event.RemoteSegmentDeleted: says(loggerRemote, levelDebug,
		"deleted %s: %s", remoteSegment, segmentCause),
	event.RemoteSegmentCorrupt: repeating(says(loggerRemote, levelError,
		"%s is corrupt or missing: %s. Replicas keep their local records of it, and a leader that "+
			"has them copies them again. "+
			"Otherwise consumers stop there: restore its objects, or move the consumers past it", remoteSegment, segmentCause)),
	event.RemoteStateRestored: says(loggerRemote, levelInfo,
		"%s: restored its state from a remote segment; this replica continues from offset %d",
		partition, offset),
	event.RemoteResumeWaiting: says(loggerRemote, levelWarn,
		"%s is unavailable: this broker is elected, but the object store may have records after "+
			"its log end offset %d, and it cannot continue after them yet: %s. Repair that, or "+
			"limit the wait with remote.log.resume.timeout.ms", partition, offset, note),
	event.RemoteLogResumed: says(loggerRemote, levelWarn,
		"%s: this broker leads from offset %d: %s", partition, offset, note),
	event.RemoteMarkerLost: says(loggerRemote, levelWarn, "%s: %s", partition, note),
	event.RemoteRecordsMissing: repeating(says(loggerRemote, levelError,
		"%s: offsets %d to %d are neither on disk nor in a known remote segment: %s",
		partition, offset, last, note)),
	event.RemoteStoreFailing: says(loggerRemote, levelWarn,
		"a request to the object store failed: %s. Retrying. "+storeOutage, remoteCause),
	event.RemoteStoreRecovered: says(loggerRemote, levelInfo, "the object store has recovered"),
	event.RemoteMetadataFailing: says(loggerRemote, levelWarn,
		"cannot read or write the metadata of remote segments: %s. Copies, deletions and remote "+
			"reads that need this metadata fail", remoteCause),
	event.RemoteMetadataRecovered: says(loggerRemote, levelInfo,
		"the metadata of remote segments has recovered: %s", note),
	event.RemoteStoreMismatch: repeating(says(loggerRemote, levelError,
		"not copying %s: the object store lacks its earlier segments, such as %s. Check the mount, "+
			"the bucket and the key prefix. If the segments are lost, delete the records before "+
			"offset %d", partition, note, offset)),
	event.RemoteStoreUnmarked: repeating(says(loggerRemote, levelError,
		"the object store is not this cluster's: it lacks %s. This broker copies and deletes "+
			"nothing there. Check the mount, the bucket and the key prefix, or move the objects of "+
			"the former store into it. If they are lost, create the marker with any content", note)),
	event.RemoteStoreShared: repeating(says(loggerRemote, levelError,
		"not deleting remote segments: another cluster, started from the same disks, has written "+
			"the claim %q to the object store. Stop the copy, or give it a store of its own. Then "+
			"delete that claim and those next to it; live brokers write theirs again. A broker that "+
			"was replaced or unregistered, and still runs, has the same effect", note)),
	event.LocalSegmentCorrupt: repeating(says(loggerRemote, levelError,
		"cannot copy %s from offset %d to the object store: %s. Move the partition's leadership "+
			"to another replica, which copies its own segment", partition, offset, note)),

	event.DeadLettersWaiting: says(loggerServer, levelWarn,
		"cannot write the dead letter for offset %d of %s yet: %s. The broker keeps trying, and "+
			"the share group may stall meanwhile", offset, partition, note),
	event.DeadLettersLost: says(loggerServer, levelError,
		"a share group archived %d offsets of %s from offset %d without a dead letter: %s",
		length, partition, offset, note),
	event.FeaturesUnserved: says(loggerServer, levelWarn,
		"the cluster has enabled features that this broker does not support: %s. Their clients "+
			"get UNSUPPORTED_VERSION, all others are served; kafka-features downgrade "+
			"--feature NAME=0 disables one", note),
	event.ConnectionsLimited: says(loggerNetwork, levelWarn, "%s", note),
	event.Certificate:        says(loggerServer, levelWarn, "%s", note),
}

func logDirFailed(n *node, e *event.Event) string {
	if n.quorumFailed(raft.ErrDiverged) || n.quorumFailed(raft.ErrDuplicateVoter) ||
		n.quorumFailed(raft.ErrClusterID) {
		return n.withContainerHint(strings.TrimPrefix(e.Note, "raft: ")) + ". The node stops"
	}
	if n.refusesTieredTopic() {
		return e.Note + ". The node stops"
	}
	why := e.Note
	if p := e.Partition.String(); p != "" {
		why = p + ": " + why
	}
	return fmt.Sprintf("log directory %s failed: %s. The node stops; restart it when the disk "+
		"is repaired", n.data, n.withContainerHint(why))
}

// quorumFailed reports whether the node has left the quorum for a reason.
func (n *node) quorumFailed(reason error) bool {
	return n.broker != nil && n.broker.Raft() != nil && errors.Is(n.broker.Raft().Failure(), reason)
}

func levelIf(so bool, then, otherwise level) level {
	if so {
		return then
	}
	return otherwise
}

// connectionLost leaves out where in the program an error comes from, and the operating system's words for it.
func connectionLost(_ *node, e *event.Event) string {
	text := strings.Replace(e.Note, "network: ", "", 1)
	for _, detail := range []string{": dial ", ": read ", ": write ", ": EOF"} {
		if before, _, _ := strings.Cut(text, detail); !strings.HasSuffix(before, " failed") {
			text = before
		}
	}
	return strings.TrimSuffix(text, ".") + ". Retrying"
}

// hasSaidGoodbye reports whether a broker is known to be in a controlled shutdown. One that leads nothing may go before that is in the
// metadata.
func (n *node) hasSaidGoodbye(broker int32) bool {
	if n.broker == nil || n.broker.Image() == nil || n.broker.Image().Broker(broker) == nil {
		return false
	}
	return n.broker.Image().Broker(broker).InControlledShutdown || broker == n.cfg.NodeID && n.stops
}

func brokerFenced(n *node, e *event.Event) string {
	if n.hasSaidGoodbye(e.Peer) {
		return fmt.Sprintf("broker %d began a controlled shutdown", e.Peer)
	}
	return fmt.Sprintf("fenced broker %d, which now leads no partition: it is shutting down, "+
		"has crashed, is cut off, has a disk that hangs, or sent no heartbeat within "+
		"broker.session.timeout.ms. "+
		"If it does not return, see its own log", e.Peer)
}

func brokerFencedEarly(_ *node, e *event.Event) string {
	if e.Len == 0 {
		return fmt.Sprintf("broker %d is fenced early, %d ms before its session expires: %s",
			e.Peer, e.Offset, e.Note)
	}
	return fmt.Sprintf("broker %d is fenced early from its replicated partitions, %d ms before its "+
		"session expires: %s. Until then it keeps those of which it is the last in-sync replica "+
		"(partitions: %d)", e.Peer, e.Offset, e.Note, e.Len)
}

func earlyFenceWithheld(_ *node, e *event.Event) string {
	seems := "has lost its connections"
	if e.Reason == event.ReasonSilent {
		seems = "is silent"
	}
	timeout := "broker.session.timeout.ms"
	if e.Len > 0 && e.Len < e.Offset {
		timeout = "broker.silence.timeout.ms"
	}
	return fmt.Sprintf("broker %d %s, but is not fenced before %s while %s",
		e.Peer, seems, timeout, e.Note)
}

func brokerProvedAlive(_ *node, e *event.Event) string {
	if e.Reason == event.ReasonSilent {
		return fmt.Sprintf("broker %d was fenced early, but is alive: its machine or the network "+
			"has stalled. This controller fences no silent broker early for %d s; raise "+
			"broker.silence.timeout.ms if such stalls are normal", e.Peer, e.Len)
	}
	return fmt.Sprintf("broker %d was fenced early, but is alive: a firewall or proxy may have "+
		"rejected connections. This controller fences no broker early for %d s; "+
		"broker.fast.failover.enable=false turns that off permanently", e.Peer, e.Len)
}

func uncleanElection(_ *node, e *event.Event) string {
	if e.Note == mostCompleteLog {
		return fmt.Sprintf("%s: elected broker %d, which has the most complete log", e.Partition, e.Peer)
	}
	if e.Note != "" { // the last known leader
		return fmt.Sprintf("%s: elected broker %d, the last known leader before all in-sync "+
			"replicas went down: if it crashed, records that were not fsynced may be lost; if "+
			"its disk was replaced, all records are", e.Partition, e.Peer)
	}
	return fmt.Sprintf("%s: unclean leader election of broker %d, which was not in the ISR: "+
		"acknowledged records may be lost. An operator requested the election, or "+
		"unclean.leader.election.enable allows it", e.Partition, e.Peer)
}

func recovered(_ *node, e *event.Event) string {
	if e.Len == 0 {
		return fmt.Sprintf("loaded %s (%s) with log end offset %d", e.Partition, e.Cases, e.Offset)
	}
	return fmt.Sprintf("recovered %s (%s): truncated %d bytes, and the "+
		"log end offset is now %d. The broker fetches those records again if other "+
		"replicas have them", e.Partition, e.Cases, e.Len, e.Offset)
}

func fileCorrupt(_ *node, e *event.Event) string {
	if e.IsSetAside {
		return e.Note + ". Remove that directory if its records are not needed"
	}
	if strings.Contains(e.Note, storage.JournalDir) {
		return e.Note + ". The broker replays the rest of the journal, and fetches missing " +
			"records if another replica has them"
	}
	return e.Note + ". The broker rebuilds the file, or repairs its records from another replica"
}

func recordsCorrupt(_ *node, e *event.Event) string {
	if e.Partition == event.MetadataPartition {
		return fmt.Sprintf("%s has corrupt records: %s. The node replaces them with a snapshot of "+
			"its memory or, at a start, fetches them from the quorum's leader", e.Partition, e.Note)
	}
	return fmt.Sprintf("%s has corrupt records at %s: %s. The broker does not serve them, and "+
		"repairs them from another replica", e.Partition, offsets(e), e.Note)
}

// probation says what a controller on probation waits for, and that it waits no more.
func probation(n *node, e *event.Event) string {
	switch e.Note {
	case "ended":
		return "the other voters have reported their logs: this controller votes from now on"
	case "behind":
		return fmt.Sprintf("%s has the cluster's metadata only up to offset %d, and had more "+
			"that was committed: the files are corrupt or lost. This controller fetches the "+
			"rest from the other voters, and does not vote until then",
			n.cfg.LogDir, e.Offset)
	case "copied":
		return fmt.Sprintf("the log directories look like a file-by-file copy, so the metadata "+
			"log in %s may be outdated. This controller does not vote until the other voters "+
			"have reported their logs", n.cfg.LogDir)
	}
	return fmt.Sprintf("%s has no quorum-state: either the cluster is new, or the volume with "+
		"this controller's vote and its metadata log is not mounted or lost. It does not "+
		"vote until the other voters have reported their logs; all of them must be up once "+
		"for that", n.cfg.LogDir)
}

func logSetAside(_ *node, e *event.Event) string {
	return fmt.Sprintf("partition %s is not in the cluster's metadata, but has records up to "+
		"offset %d (%s): they are set aside in %s, and restored if the partition returns "+
		"to the metadata; remove the directory if they are not needed", e.Partition, e.Offset, size(e.Len), e.Note)
}

// size is a number of bytes for people.
func size(n int64) string {
	units := []string{"bytes", "kB", "MB", "GB", "TB"}
	unit := 0
	for ; n >= 10_000 && unit < len(units)-1; unit++ {
		n /= 1000
	}
	return fmt.Sprintf("%d %s", n, units[unit])
}

func metadataSetAside(_ *node, e *event.Event) string {
	if e.Note == "" {
		return fmt.Sprintf("truncating the metadata log to offset %d without a copy: the disk is "+
			"full, or log.truncated.max.bytes is reached. The records were not committed, unless "+
			"controllers have lost or restored their disks", e.Offset)
	}
	if e.Peer < 0 {
		return fmt.Sprintf("truncating the metadata log to offset %d; %d records were copied to %s. "+
			"They were not committed, unless controllers have lost or restored their disks",
			e.Offset, e.Len, e.Note)
	}
	return fmt.Sprintf("the quorum was recovered from a log that matches this node's up to offset "+
		"%d; %d later records are dropped. This node's metadata log was copied to %s; delete the "+
		"copy when the cluster is healthy", e.Offset, e.Len, e.Note)
}
