package triage

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/exchange"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// isSelected reports whether an entry takes part in the explanation of a later violation.
func isSelected(e trace.Entry, text string) bool {
	c := &cone{options: &schedule.Options{}, exchanges: exchange.NewLog()}
	end := scheduler.Instant(10 * time.Second)
	e.Seq, e.T = 2, scheduler.Instant(5*time.Second)
	c.Trace(&trace.Entry{Seq: 1, Kind: "recovered", Node: 1, Peer: -1, Partition: "t0-0"})
	c.Trace(&e)
	c.Trace(&trace.Entry{Seq: 3, T: end, Kind: "violation", Node: -1, Peer: -1})
	c.aim(&run.Violation{Text: text, T: end})
	return slices.ContainsFunc(c.collectEvents(), func(x Cause) bool { return x.order == 1 })
}

func TestEveryKindOfEventTakesPartByItsSubject(t *testing.T) {
	for kind := event.Kind(1); int(kind) < event.NumKinds; kind++ {
		e := trace.Entry{Kind: kind.String(), Node: 7, Peer: -1, Offset: -1}
		if !trace.IsNews(&e) {
			continue
		}
		ofPartition, onNode, aboutNode, onReplica := e, e, e, e
		ofPartition.Partition, onNode.Node, aboutNode.Peer, onReplica.Peer = "t0-0", 2, 2, 1
		if !isSelected(ofPartition, "t0-0 is wrong") || !isSelected(onReplica, "t0-0 is wrong") {
			t.Errorf("%s is omitted, though it is about the partition or its replica", kind)
		}
		if !isSelected(onNode, "broker 2 is wrong") || !isSelected(aboutNode, "broker 2 is wrong") {
			t.Errorf("%s is omitted, though it is about the broker", kind)
		}
	}
}

func TestUnrelatedEventTakesPartOnlyIfTheViolationHasNoSubject(t *testing.T) {
	e := trace.Entry{Kind: event.BrokerDemoted.String(), Node: 7, Peer: 8, Offset: -1}
	if isSelected(e, "t0-0 is wrong") || !isSelected(e, "something is wrong") {
		t.Error("the subject of the violation does not decide")
	}
	e = trace.Entry{Kind: event.Truncated.String(), Node: 1, Peer: -1, Partition: "t0-1"}
	if isSelected(e, "broker 1 truncated t0-0") {
		t.Error("an event of another partition is selected")
	}
}

func TestPartitionOfAViolationIsOneThatExists(t *testing.T) {
	e := trace.Entry{Kind: event.SegmentRolled.String(), Node: 7, Peer: -1, Partition: "t0-0"}
	if !isSelected(e, "member m0-17 read t0-0") {
		t.Error("the member's id was taken for the partition")
	}
}

// explainWithout explains the schedule of a waiver, with that waiver turned off.
func explainWithout(t *testing.T, waiver string) *Explanation {
	t.Helper()
	text, err := os.ReadFile("../testdata/excuses/" + waiver + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	s, err := schedule.ParseSchedule(string(text))
	if err != nil {
		t.Fatal(err)
	}
	s.Options.Strict = waiver
	return Explain(s, nil)
}

func TestExplanationOfAGroupHasItsOffsetsAndTheEndsOfItsTransactions(t *testing.T) {
	x := explainWithout(t, "member-misled")
	find(t, x, "OffsetFetch from m0", "t0-0", "offset=0")
	find(t, x, "EndTxn from x0", "commit=true")
	find(t, x, "transaction-committed")
}

func TestExplanationHasTheRequestsWithANameFromTheViolation(t *testing.T) {
	x := explainWithout(t, "metadata-changed")
	if !strings.Contains(x.Verdict(), `"carol"`) {
		t.Fatal(x.Verdict())
	}
	find(t, x, "AlterUserScramCredentials", "name=carol", "iterations=")
}

func TestLongWordDoesNotSplitTheTable(t *testing.T) {
	x := explainLostWrite(t, "")
	x.Causes = []Cause{{Node: "n1", What: "kind " + strings.Repeat("path/", 20), Why: "the reason"}}
	var printed strings.Builder
	x.Print(&printed)
	if first, _, _ := strings.Cut(printed.String(), "\n"); !strings.Contains(first, "the reason") {
		t.Error(printed.String())
	}
}

func TestMarkerThatEndsTheTransactionOfTheRecordIsSelected(t *testing.T) {
	c := &cone{options: &schedule.Options{}, exchanges: exchange.NewLog()}
	for offset, d := range []detail{
		{batch: "the record", producerID: 4}, {producerID: 5, isMarker: true},
		{producerID: 4, isMarker: true}, {producerID: 4, isMarker: true},
	} {
		c.Trace(&trace.Entry{Kind: "appended", Partition: "t0-0", Offset: int64(offset), Len: 1})
		c.details[offset] = d
	}
	c.Trace(&trace.Entry{Kind: "violation", Seq: 1})
	c.aim(&run.Violation{Promise: "P6", Text: "t0-0@0 was read"})
	ends := slices.DeleteFunc(c.collectEvents(), func(x Cause) bool {
		return x.Why != "ended the record's transaction"
	})
	if len(ends) != 1 || ends[0].order != 2 {
		t.Errorf("the transaction ends at offset 2, not at %v", ends)
	}
}
