package causes

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

var update = flag.Bool("update", false, "rewrite the table in docs/checkers.md")

type kinds = []event.Kind

// actions are the events by which a node changes something on its own, with the checkers that
// confirm their causes.
var actions = []struct {
	kinds    kinds
	checkers string
}{
	// The quorum.
	{kinds{event.RaftBecame}, "A8 I10"},
	{kinds{event.RaftVoted, event.RaftHighWatermark, event.RaftVoters, event.ControllerActive,
		event.ControllerResigned, event.SnapshotLoaded}, "I10"},
	{kinds{event.RaftTruncated}, "I2 I10"},
	{kinds{event.MetadataApplied, event.SnapshotWritten}, "I15 I27"},
	{kinds{event.MetadataSetAside, event.LogSetAside}, "I22"},

	// The controller.
	{kinds{event.BrokerFenced, event.BrokerUnfenced, event.PartitionChanged,
		event.IsrProposed}, "A8"},
	{kinds{event.UncleanElection, event.LogsCompared}, "I6 I21"},
	{kinds{event.IsrCommitted, event.IsrRejected}, "I45"},
	{kinds{event.BrokerFencedEarly}, "A12"},
	{kinds{event.BrokerDemoted, event.HandOverRequested, event.LeaderHandedOver,
		event.LinkStalled, event.NodeCutOff}, "A15"},

	// Replicas and their logs.
	{kinds{event.BecameLeader, event.BecameFollower}, "I3"},
	{kinds{event.HighWatermark}, "I5"},
	{kinds{event.Appended, event.Diverged, event.Truncated}, "I1 I2"},
	{kinds{event.ReplicaThrottled}, "I17"},
	{kinds{event.ReplicaRemoved, event.CommittedSetAside}, "I21"},
	{kinds{event.Recovered, event.RecordsSetAside, event.SegmentRolled}, "I13"},
	{kinds{event.LogStartMoved}, "I14 I35"},
	{kinds{event.CopyExpired}, "I14"},
	{kinds{event.CleaningBegan, event.BatchRetained, event.SegmentsReplaced}, "I11"},
	{kinds{event.RecordsCorrupt, event.RecordsRepaired, event.FetchRejected}, "I47"},
	{kinds{event.LogDirFailed, event.LogDirOffline, event.ReplicaOffline}, "LV"},

	// Tiered storage.
	{kinds{event.LocalStartMoved, event.RemoteStateRestored}, "I39"},
	{kinds{event.RemoteCopyFinished}, "I40"},
	{kinds{event.RemoteSegmentDeleted}, "I41"},
	{kinds{event.RemoteLogResumed}, "I49"},

	// Coordinators.
	{kinds{event.MemberLeft, event.MemberExpired, event.RebalanceBegan}, "A9"},
	{kinds{event.GroupAssigned, event.GroupDeleted, event.OffsetsExpired}, "I28"},
	{kinds{event.TransactionCommitted, event.TransactionAborted, event.TransactionCompleted}, "I9"},
	{kinds{event.ProducerDisconnected}, "I48"},
	{kinds{event.DeadLettersLost}, "I20"},
	{kinds{event.AccessDenied}, "I16"},
}

// others are no action of a node's own, by reason.
var others = map[string]kinds{
	"an operator, a client or another node has requested it": {
		event.NodeStarting, event.NodeStopping, event.BrokerRegistered, event.BrokerRestartedEarly,
		event.TopicCreated, event.TopicDeleted, event.PartitionsAdded, event.MemberJoined,
		event.TransactionBegan,
	},
	"it reports progress, or a state that follows from other events": {
		event.NodeReady, event.NodeStopped, event.Written, event.LogsOpening, event.LogAdopted,
		event.LogTakenBack, event.RaftProbation, event.CoordinatorLoaded, event.CoordinatorUnloaded,
		event.GroupStable, event.GroupEmpty, event.BrokerProvedAlive, event.DemotionEnded,
		event.BrokerImpaired, event.RequestAnswered,
	},
	"it reports a fault, or its end": {
		event.BadRequest, event.ConnectionLost, event.ConnectionsLimited, event.Certificate,
		event.DiskFull, event.DiskHasRoom, event.DiskHanging, event.DiskResponding,
		event.SendFailed, event.FileCorrupt, event.BatchOversized,
		event.StraysFound, event.Uncleanable, event.RepairFailed, event.FeaturesUnserved,
		event.InternalTopicFailed, event.LocalSegmentCorrupt, event.RemoteSegmentCorrupt,
		event.RemoteRecordsMissing, event.RemoteStoreFailing, event.RemoteStoreRecovered,
		event.RemoteMetadataFailing, event.RemoteMetadataRecovered, event.RemoteStoreMismatch,
		event.RemoteStoreShared,
		event.RemoteStoreUnmarked, event.ClockWrong, event.ClockDisputed, event.ClockRight,
		event.JournalReplayed, event.ClientThrottled, event.LinkRecovered,
		event.StateGrown, event.StateRejected, event.MemoryShort, event.ReplicationRaised,
	},
	"it reports that the node waits": {
		event.RecoveryWaiting, event.EarlyFenceWithheld, event.HandOverWithheld,
		event.RemoteResumeWaiting, event.RemoteMarkerLost, event.DeadLettersWaiting,
	},
}

func TestEachKindOfEventHasOneRow(t *testing.T) {
	var rows [event.NumKinds]int
	for _, a := range actions {
		for name := range strings.SplitSeq(a.checkers, " ") {
			if judge.Title(name) == "" {
				t.Errorf("the row of %v names the unknown checker %q", a.kinds, name)
			}
		}
		for _, kind := range a.kinds {
			rows[kind]++
		}
	}
	for _, all := range others {
		for _, kind := range all {
			rows[kind]++
		}
	}
	for kind := 1; kind < event.NumKinds; kind++ {
		if rows[kind] != 1 {
			t.Errorf("%s has %d rows in actions and others, want 1",
				event.Kind(kind), rows[kind])
		}
	}
}

func TestDocsListEveryAction(t *testing.T) {
	const page, header = "../../../../docs/checkers.md", "| Event | Checkers |\n|---|---|\n"
	var want strings.Builder
	for _, a := range actions {
		fmt.Fprintf(&want, "| %s | %s |\n", strings.Trim(fmt.Sprint(a.kinds), "[]"), a.checkers)
	}
	text, err := os.ReadFile(page)
	before, got, isFound := strings.Cut(string(text), header)
	switch {
	case err != nil || !isFound:
		t.Fatalf("%s has no table of events: %v", page, err)
	case got == want.String():
	case *update:
		if err := os.WriteFile(page, []byte(before+header+want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is outdated: go test ./sim/internal/checkers/causes -update", page)
	}
}
