package run

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Feature is something of the core that a run may have used.
type Feature uint8

// The features.
const (
	AcksAll Feature = iota
	AcksOne
	AcksNone
	Idempotence
	FetchSessions
	Elections
	UncleanElections
	EligibleReplicas
	ISRShrinks
	ISRGrows
	ISRRefused
	Truncations
	Divergences
	Recoveries
	TornTails
	SegmentRolls
	Retention
	RemovedReplicas
	FencedBrokers
	ControlledShutdowns
	FailedLogDirs
	QuorumElections
	Prevotes
	QuorumTruncations
	SnapshotsWritten
	SnapshotsLoaded
	Transactions
	ReadCommitted
	Copies
	classicGroups
	consumerGroups
	shareGroups
	streamsGroups
	memberExpiry
	staticReplacement
	groupDeletion
	topicDeletion
	dynamicVoters
	severalLogDirs
	nodeAuthentication
	accessControl
	delegationTokens
	gzipBatches
	snappyBatches
	lz4Batches
	zstdBatches
	logAppendTime
	recordDeletion
	aclChanges
	credentialChanges
	featureUpgrades
	configChanges
	regexSubscriptions
	rangeAssignor
	uniformAssignor
	standbyTasks
	groupAdministration
	remoteCopies
	localRetention
	remoteDeletion
	followerBootstrap
	storeOutage
	wrapInBatch
	wrapAfterBatch
	cooperativeRebalances
	lateRevocation
	missedRevocation
	earlierEpochCommit
	earlierPartitionsCommit
	standbyPromotion
	standbyConflict
	standbyOvertaken
	NumFeatures
)

var featureNames = [NumFeatures]string{
	"acks=all", "acks=1", "acks=0", "idempotent", "session", "election", "unclean", "elr", "isr-", "isr+", "isr-refused",
	"truncation", "diverging", "recovery", "torn-tail", "roll", "retention", "replica-gone", "fenced", "shutdown", "dir-failed",
	"quorum", "prevote", "raft-truncation", "snapshot", "snapshot-load",
	"transaction", "read-committed", "exactly-once",
	"classic-group", "consumer-group", "share-group", "streams-group", "member-expired",
	"static-member", "group-deleted", "topic-deleted",
	"dynamic-voters", "log-dirs", "node-authentication", "authorizer", "tokens",
	"gzip", "snappy", "lz4", "zstd", "log-append-time",
	"delete-records", "acl-changes", "credential-changes", "feature-upgrades", "config-changes",
	"regex", "range-assignor", "uniform-assignor", "standby-tasks", "group-admin",
	"remote-copy", "local-retention", "remote-deletion", "follower-bootstrap", "store-outage",
	"wrap-in-batch", "wrap-after-batch", "cooperative", "late-revocation", "missed-revocation",
	"commit-of-earlier-epoch", "commit-of-earlier-partitions",
	"standby-promoted", "standby-conflict", "standby-overtaken",
}

func (f Feature) String() string { return featureNames[f] }

func parseFeature(name string) (Feature, error) {
	i := slices.Index(featureNames[:], name)
	if i < 0 {
		return 0, fmt.Errorf("no feature %q", name)
	}
	return Feature(i), nil
}

// sightings is what events tell of the features that a run uses.
type sightings struct {
	kinds    [event.NumKinds]uint32
	isr      map[event.Partition]int // its size, as last committed
	features [NumFeatures]bool
	cases    map[string]int64 // see Stats.RecoveryCases
}

// see is called for every event.
func (s *sightings) see(e *event.Event) {
	s.kinds[e.Kind]++
	switch e.Kind {
	case event.IsrCommitted:
		s.seeISR(e)
	case event.PartitionChanged:
		_, elr, _ := strings.Cut(e.Note, "elr=")
		s.saw(EligibleReplicas, elr != "" && elr[0] != ' ')
	case event.Recovered:
		s.saw(TornTails, e.Len > 0)
		s.seeCases(e.Cases)
	case event.RaftBecame:
		s.saw(QuorumElections, e.Note == "leader")
		s.saw(Prevotes, e.Note == "prospective")
	case event.MemberJoined:
		s.saw(classicGroups, e.GroupType == event.ClassicGroup)
		s.saw(consumerGroups, e.GroupType == event.ConsumerGroup)
		s.saw(shareGroups, e.GroupType == event.ShareGroup)
		s.saw(streamsGroups, e.GroupType == event.StreamsGroup)
		s.saw(staticReplacement, e.Reason == event.ReasonReplaced)
	}
}

// featureNotes are the features that a client's note shows.
var featureNotes = map[string]Feature{
	"standby-promoted": standbyPromotion, "standby-conflict": standbyConflict,
	"standby-overtaken":       standbyOvertaken,
	"sequence-wraps-in-batch": wrapInBatch, "sequence-wraps-after-batch": wrapAfterBatch,
	"member-revokes-late": lateRevocation, "member-revokes-too-late": missedRevocation,
	"commit-of-earlier-epoch":      earlierEpochCommit,
	"commit-of-earlier-partitions": earlierPartitionsCommit,
}

// seeNote is called for every note.
func (s *sightings) seeNote(kind string) {
	if f, ok := featureNotes[kind]; ok {
		s.saw(f, true)
	}
}

func (s *sightings) saw(f Feature, yes bool) { s.features[f] = s.features[f] || yes }

func (s *sightings) seeCases(names string) {
	if s.cases == nil {
		s.cases = map[string]int64{}
	}
	for name := range strings.SplitSeq(names, ", ") {
		s.cases[name] = 1
	}
}

func (s *sightings) seeISR(e *event.Event) {
	if s.isr == nil {
		s.isr = map[event.Partition]int{}
	}
	size := 1 + strings.Count(e.Note, ",")
	if before, known := s.isr[e.Partition]; known {
		s.saw(ISRShrinks, size < before)
		s.saw(ISRGrows, size > before)
	}
	s.isr[e.Partition] = size
}

// featureEvents are the features that one kind of event shows.
var featureEvents = [NumFeatures]event.Kind{
	Elections: event.BecameLeader, UncleanElections: event.UncleanElection, ISRRefused: event.IsrRejected, Truncations: event.Truncated,
	Divergences: event.Diverged, SegmentRolls: event.SegmentRolled, Retention: event.LogStartMoved, RemovedReplicas: event.ReplicaRemoved,
	FencedBrokers: event.BrokerFenced, ControlledShutdowns: event.NodeStopped, FailedLogDirs: event.LogDirFailed,
	QuorumTruncations: event.RaftTruncated, SnapshotsWritten: event.SnapshotWritten, SnapshotsLoaded: event.SnapshotLoaded,
	Recoveries: event.Recovered,

	memberExpiry: event.MemberExpired, groupDeletion: event.GroupDeleted,
	topicDeletion: event.TopicDeleted,

	remoteCopies: event.RemoteCopyFinished, localRetention: event.LocalStartMoved,
	remoteDeletion: event.RemoteSegmentDeleted, followerBootstrap: event.RemoteStateRestored,
	storeOutage: event.RemoteStoreFailing,
}

// FeatureCounts is for each feature the number of runs that used it.
type FeatureCounts [NumFeatures]int

// MarshalJSON names the features and leaves out those that no run used.
func (c FeatureCounts) MarshalJSON() ([]byte, error) {
	return schedule.MarshalNamed(c[:], func(i int) string { return Feature(i).String() })
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (c *FeatureCounts) UnmarshalJSON(text []byte) error {
	return schedule.UnmarshalNamed(text, c[:], parseFeature)
}

// used is the features that a run of these options has used.
func (s *sightings) used(o *schedule.Options) (used FeatureCounts) {
	for f, kind := range featureEvents {
		if kind != 0 {
			s.saw(Feature(f), s.kinds[kind] > 0)
		}
	}
	for _, p := range o.Producers {
		s.saw(AcksAll, p.Acks == -1)
		s.saw(AcksOne, p.Acks == 1)
		s.saw(AcksNone, p.Acks == 0)
		s.saw(Idempotence, p.Idempotent)
	}
	for _, c := range o.Consumers {
		s.saw(FetchSessions, c.Sessions)
		s.saw(ReadCommitted, c.Committed)
	}
	s.saw(Transactions, o.HasTransactions())
	for i := range o.Groups {
		s.saw(Copies, o.Groups[i].Copies())
		s.saw(regexSubscriptions, o.Groups[i].Regex)
		s.saw(cooperativeRebalances, o.Groups[i].Cooperative)
		s.saw(rangeAssignor, strings.Contains(o.Groups[i].Assignors, "range"))
		s.saw(uniformAssignor, strings.Contains(o.Groups[i].Assignors, "uniform"))
	}
	s.seeCluster(&o.Cluster)
	s.seeFormats(o)
	for f, yes := range s.features {
		if yes {
			used[f] = 1
		}
	}
	return used
}

func (s *sightings) seeCluster(c *schedule.ClusterOptions) {
	s.saw(dynamicVoters, c.Controllers > 0)
	s.saw(severalLogDirs, c.LogDirs > 1)
	s.saw(nodeAuthentication, c.Login > 0)
	s.saw(accessControl, c.Guests > 0)
	s.saw(delegationTokens, c.Tokens > 0)
	s.saw(recordDeletion, c.Admin.DeleteRecords > 0)
	s.saw(aclChanges, c.Admin.ACLs > 0)
	s.saw(credentialChanges, c.Admin.Credentials > 0)
	s.saw(featureUpgrades, c.Admin.Features > 0)
	s.saw(configChanges, c.Admin.Configs > 0)
	s.saw(standbyTasks, c.Threads > 0 && c.ThreadState > 0)
	s.saw(groupAdministration, c.GroupAdmin > 0)
}

func (s *sightings) seeFormats(o *schedule.Options) {
	for _, p := range o.Producers {
		s.saw(gzipBatches, p.Codec == "gzip")
		s.saw(snappyBatches, p.Codec == "snappy")
		s.saw(lz4Batches, p.Codec == "lz4")
		s.saw(zstdBatches, p.Codec == "zstd")
	}
	for _, t := range o.Topics {
		s.saw(logAppendTime, t.Timestamps == schedule.LogAppendTime)
	}
}
