package daemon

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/raft"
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

// eventLines has every kind of event. Lines from INFO on say what to do, if anything has to be done.
var eventLines = [event.NumKinds]eventLine{
	event.NodeStarting: says(loggerServer, levelDebug, "the node starts"),
	event.NodeReady:    says(loggerServer, levelDebug, "all listeners serve"),
	event.NodeStopping: says(loggerServer, levelInfo, "shutting down: other brokers take over what this one leads"),
	event.NodeStopped:  says(loggerServer, levelInfo, "the shutdown is complete"),
	event.LogDirFailed: {logger: loggerLog, level: levelFatal, text: logDirFailed},
	event.LogDirOffline: {logger: loggerLog, level: levelError, text: func(n *node, e *event.Event) string {
		return fmt.Sprintf("a log directory is offline, and what is in it: %s. The node goes on with its "+
			"others; restart it when the disk is well", n.withContainerHint(e.Note))
	}},
	event.BadRequest:      says(loggerNetwork, levelWarn, "%s", note),
	event.AccessDenied:    says(loggerAuthorizer, levelInfo, "%s", note),
	event.RequestAnswered: says(loggerRequests, levelDebug, "%s", note),
	event.ConnectionLost:  {logger: loggerNetwork, level: levelWarn, text: connectionLost, repeats: true},

	event.Appended: says(loggerLog, levelTrace,
		"%s: offsets %d to %d were appended in epoch %d", partition, offset, last, epoch),
	event.Written: says(loggerLog, levelTrace, "%s is written up to offset %d", partition, offset),
	event.Truncated: says(loggerLog, levelInfo,
		"%s now ends at offset %d: its leader has no records behind that, or others", partition, offset),
	event.Recovered: {logger: loggerLog, level: levelWarn, text: recovered,
		levelOf: func(_ *node, e *event.Event) level { return levelIf(e.Len == 0, levelDebug, levelWarn) }},
	event.LogStartMoved: says(loggerLog, levelDebug, "%s now begins at offset %d", partition, offset),
	event.SegmentRolled: says(loggerLog, levelDebug, "%s has a new segment from offset %d on", partition, offset),
	event.CleaningBegan: says(loggerCleaner, levelDebug,
		"%s is being compacted: offsets %d to %d were not before", partition, offset, last),
	event.BatchRetained: says(loggerCleaner, levelTrace,
		"%s keeps records of offsets %d to %d", partition, offset, last),
	event.SegmentsReplaced: says(loggerCleaner, levelDebug,
		"%s is compacted from offset %d to %d", partition, offset, last),

	event.HighWatermark: says(loggerStateChange, levelTrace, "%s is committed up to offset %d", partition, offset),
	event.BecameLeader: says(loggerStateChange, levelDebug,
		"this broker leads %s in epoch %d, which begins at offset %d", partition, epoch, offset),
	event.BecameFollower: says(loggerStateChange, levelDebug,
		"this broker follows broker %d in %s, in epoch %d", peer, partition, epoch),
	event.Diverged: says(loggerStateChange, levelDebug,
		"%s differs from the log of its leader, broker %d, where epoch %d ends at offset %d",
		partition, peer, epoch, offset),
	event.IsrProposed: says(loggerStateChange, levelDebug,
		"%s: this broker proposes the in-sync replicas %s", partition, note),
	event.IsrCommitted: says(loggerStateChange, levelInfo, "%s now has the in-sync replicas %s", partition, note),
	event.IsrRejected: says(loggerStateChange, levelDebug,
		"%s: the controller refused the proposed in-sync replicas: %s", partition, note),
	event.ReplicaThrottled: says(loggerStateChange, levelDebug,
		"%s: the %s holds back broker %d, which is at offset %d, to keep the rate of throttled replication", partition, note, peer, offset),
	event.ReplicaRemoved: says(loggerStateChange, levelDebug, "%s is not on this broker any more", partition),

	event.RaftBecame: says(loggerRaft, levelDebug,
		"this node is %s in epoch %d of the quorum, whose leader is %d", note, epoch, peer),
	event.RaftVoted:         says(loggerRaft, levelDebug, "this controller votes for %d in epoch %d", peer, epoch),
	event.RaftHighWatermark: says(loggerRaft, levelTrace, "the metadata is committed up to offset %d", offset),
	event.RaftTruncated:     says(loggerRaft, levelDebug, "the metadata log was cut back to offset %d", offset),
	event.SnapshotWritten:   says(loggerRaft, levelDebug, "a snapshot has the metadata up to offset %d", offset),
	event.SnapshotLoaded:    says(loggerRaft, levelDebug, "a snapshot brought the metadata up to offset %d", offset),
	event.RaftVoters: {logger: loggerRaft, level: levelInfo, text: func(_ *node, e *event.Event) string {
		if e.Note == "" {
			return "this node does not know yet which controllers vote: it asks those in controller.quorum.bootstrap.servers"
		}
		return "the controllers that vote are " + e.Note
	}},
	event.RaftProbation: {logger: loggerRaft, level: levelWarn, text: probation,
		levelOf: func(_ *node, e *event.Event) level { return levelIf(e.Note == "behind", levelWarn, levelInfo) }},

	event.MetadataSetAside: says(loggerRaft, levelWarn,
		"the quorum was recovered from a log that matches this node's up to offset %d; %d later "+
			"records are dropped. This node's metadata log was copied to %s; delete the copy when "+
			"the cluster is healthy", offset, length, note),

	event.MetadataApplied:  says(loggerServer, levelTrace, "the node knows the metadata up to offset %d", offset),
	event.ControllerActive: says(loggerController, levelInfo, "this controller is the active one, in epoch %d", epoch),
	event.ControllerResigned: says(loggerController, levelInfo,
		"this controller, active since epoch %d, is not the active one any more", epoch),
	event.BrokerRegistered: says(loggerController, levelInfo, "broker %d has registered", peer),
	event.BrokerFenced: {logger: loggerController, text: brokerFenced,
		levelOf: func(n *node, e *event.Event) level { return levelIf(n.hasSaidGoodbye(e.Peer), levelInfo, levelWarn) }},
	event.BrokerUnfenced: says(loggerController, levelInfo, "broker %d serves clients", peer),
	event.PartitionChanged: says(loggerController, levelDebug,
		"%s has leader %d in epoch %d: %s", partition, peer, epoch, note),
	event.UncleanElection:   {logger: loggerController, text: uncleanElection, levelOf: uncleanElectionLevel},
	event.RecoveryWaiting:   {logger: loggerController, level: levelWarn, text: recoveryWaiting},
	event.LogsCompared:      {logger: loggerController, level: levelWarn, text: logsCompared},
	event.CommittedSetAside: {logger: loggerLog, level: levelWarn, text: committedSetAside},

	event.CoordinatorLoaded: says(loggerCoordinator, levelDebug,
		"this broker coordinates those whose state is in %s", partition),
	event.CoordinatorUnloaded: says(loggerCoordinator, levelDebug,
		"this broker no longer coordinates those whose state is in %s", partition),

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

	event.TransactionBegan: says(loggerCoordinator, levelDebug,
		"began a transaction of %s", transactionOf),
	event.TransactionCommitted: says(loggerCoordinator, levelDebug,
		"committed the transaction of %s (partitions: %d)", transactionOf, length),
	event.TransactionAborted: transactionAborted(),
	event.TransactionCompleted: says(loggerCoordinator, levelDebug,
		"wrote all transaction markers of %s (partitions: %d)", transactionOf, length),

	event.TopicCreated: says(loggerController, levelInfo,
		"created topic %s (partitions: %d)", topicOf, length),
	event.TopicDeleted: says(loggerController, levelInfo,
		"deleted topic %s (partitions: %d)", topicOf, length),
	event.PartitionsAdded: says(loggerController, levelInfo,
		"added partitions to topic %s (new partitions: %d)", topicOf, length),
	event.InternalTopicFailed: {logger: loggerCoordinator, level: levelWarn, repeats: true,
		text: func(_ *node, e *event.Event) string {
			return fmt.Sprintf("cannot create internal topic %s: %s", e.Topic, e.Note)
		}},

	event.DiskFull: {logger: loggerLog, level: levelError, text: func(n *node, e *event.Event) string {
		return fmt.Sprintf("no space left for log directory %s: nothing new is written until there is some (%s)",
			n.data, e.Note)
	}},
	event.DiskHasRoom: {logger: loggerLog, level: levelInfo, text: func(n *node, _ *event.Event) string {
		return fmt.Sprintf("log directory %s has space again", n.data)
	}},
	event.LogsOpening: says(loggerLog, levelInfo, "%d of %d logs are open in %s", offset, length, note),
	event.LogSetAside: {logger: loggerLog, level: levelWarn, text: logSetAside},
	event.LogTakenBack: says(loggerLog, levelInfo,
		"the cluster's metadata knows partition %s again: its records are taken back from %s", partition, note),
	event.LogAdopted: says(loggerLog, levelInfo,
		"partition %s has no partition.metadata: its %d offsets are taken for those of the topic that has its name",
		partition, offset),
	event.StraysFound: says(loggerLog, levelInfo,
		"%s has records of %d partitions that were set aside before, as the cluster's metadata does not know them: "+
			"see its directories *-stray", note, length),
	event.RecordsSetAside: says(loggerLog, levelError,
		"%s was cut at offset %d, and %d records were taken out of it: %s. "+
			"Remove that folder when nobody needs them any more", partition, offset, length, note),
	event.Uncleanable: says(loggerCleaner, levelError,
		"%s cannot be compacted from offset %d on: %s. It keeps all its records; the next start tries again",
		partition, offset, note),

	event.DeadLettersLost: says(loggerServer, levelError,
		"a share group gave up %d offsets of %s from %d on, and they have no dead letter: %s",
		length, partition, offset, note),
	event.FeaturesUnserved: says(loggerServer, levelWarn,
		"the cluster runs features that this broker does not serve: %s. Their clients get UNSUPPORTED_VERSION, "+
			"all others are served; kafka-features downgrade --feature NAME=0 turns one off", note),
	event.ConnectionsLimited: says(loggerNetwork, levelWarn, "%s", note),
	event.Certificate:        says(loggerServer, levelWarn, "%s", note),
}

func logDirFailed(n *node, e *event.Event) string {
	if n.hasDiverged() {
		return n.withContainerHint(strings.TrimPrefix(e.Note, "raft: ")) + ". The node stops"
	}
	if n.refusesTieredTopic() {
		return e.Note + ". The node stops"
	}
	why := e.Note
	if p := e.Partition.String(); p != "" {
		why = p + ": " + why
	}
	return fmt.Sprintf("log directory %s failed: %s. The node stops; start it again when the disk is well", n.data, n.withContainerHint(why))
}

// hasDiverged reports whether the node stops to protect its metadata, with a healthy disk.
func (n *node) hasDiverged() bool {
	return n.broker != nil && n.broker.Raft() != nil &&
		errors.Is(n.broker.Raft().Failure(), raft.ErrDiverged)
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
		text, _, _ = strings.Cut(text, detail)
	}
	return strings.TrimSuffix(text, ".") + ". This node tries again"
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
		return fmt.Sprintf("broker %d shuts down, as it was told to", e.Peer)
	}
	return fmt.Sprintf("broker %d is fenced and leads no partition now: it shuts down, or was silent for "+
		"broker.session.timeout.ms. If it does not come back, its own log says why", e.Peer)
}

func uncleanElection(_ *node, e *event.Event) string {
	if e.Note == mostCompleteLog {
		return fmt.Sprintf("%s is led by broker %d, which has the most complete log", e.Partition, e.Peer)
	}
	if e.Note != "" { // the last known leader
		return fmt.Sprintf("%s is led by broker %d, as before all its in-sync replicas went down: "+
			"if it crashed, unsynced records may be lost; if its disk was replaced, all of them are", e.Partition, e.Peer)
	}
	return fmt.Sprintf("%s is led by broker %d, which was not in sync: acknowledged records may be lost. "+
		"An operator requested this unclean election, or unclean.leader.election.enable allows it", e.Partition, e.Peer)
}

func recovered(_ *node, e *event.Event) string {
	if e.Len == 0 {
		return fmt.Sprintf("%s is open and ends at offset %d", e.Partition, e.Offset)
	}
	return fmt.Sprintf("%s was not closed in order: %d bytes were cut off its end, which is offset %d now. "+
		"What its other replicas have of that comes back from them", e.Partition, e.Len, e.Offset)
}

// probation says what a controller without quorum-state waits for, and that it waits no more.
func probation(n *node, e *event.Event) string {
	switch e.Note {
	case "ended":
		return "the other voters have told what this controller needs to know: it votes from here on"
	case "behind":
		return fmt.Sprintf("%s has the cluster's metadata up to offset %d only, and had more that was committed: "+
			"the files were damaged or lost. This controller gets the rest from the others, and does not vote before",
			n.cfg.LogDir, e.Offset)
	}
	return fmt.Sprintf("%s has no quorum-state: either the cluster is new, or the volume with this controller's vote "+
		"and its metadata log is not mounted or lost. It does not vote until the other voters have told it which; "+
		"all of them must be up for that once", n.cfg.LogDir)
}

func logSetAside(_ *node, e *event.Event) string {
	return fmt.Sprintf("the cluster's metadata does not know partition %s, of which there are records up to offset %d "+
		"(%s): they are set aside in %s, and taken back if the metadata knows the partition again; "+
		"remove the directory if nobody needs them", e.Partition, e.Offset, size(e.Len), e.Note)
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
