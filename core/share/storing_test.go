package share

import (
	"fmt"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/dlq"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
)

// holding is a rig whose member a has acquired the offsets 0 to 3.
func holding(t *testing.T, settings ...string) *rig {
	r := newRig(t, settings...)
	r.produce(key0, 4)
	r.expect("the first fetch", r.fetch("a"), "0-3#1")
	return r
}

func TestAcknowledgementsCountOnlyOnceStoredAndShareAWrite(t *testing.T) {
	r := holding(t)
	r.delay, r.writes = time.Second, 0
	first := r.ack("a", 0, 0, ackRelease)
	second, third := r.ack("a", 1, 1, ackRelease), r.ack("a", 2, 2, ackAccept)
	r.expect("a fetch during the write", r.fetch("b"), "")
	r.expect("the first", first, "waits")
	r.Run(time.Second)
	r.expect("the first", first, "")
	r.expect("the second", second, "waits")
	r.expect("a fetch between the writes", r.fetch("b"), "0-0#2")
	r.Run(time.Second)
	if !second.isDone || !third.isDone || r.writes != 2 {
		t.Errorf("%v and %v after %d writes", second, third, r.writes)
	}
}

func TestFailedWriteLeavesTheRecordsWithTheirMember(t *testing.T) {
	r := holding(t)
	r.writeErr = kerr.CoordinatorNotAvailable
	r.expect("ack", r.ack("a", 0, 3, ackAccept), "COORDINATOR_NOT_AVAILABLE")
	r.writeErr = nil
	r.expect("fetch", r.fetch("b"), "")
	r.expect("the retry", r.ack("a", 0, 1, ackAccept), "")
	r.writeErr = kerr.CoordinatorNotAvailable
	r.ack("a", 2, 3, ackAccept)
	r.writeErr = nil
	r.Run(lockTime)
	r.expect("after the lock", r.fetch("b"), "2-3#2")
}

func TestReleaseOfExpiredLocksPausesBetweenFailedWrites(t *testing.T) {
	r := holding(t)
	r.delay, r.writeErr, r.writes = time.Millisecond, kerr.RecordListTooLarge, 0
	if r.Run(lockTime + 3*storeAgainAfter); r.writes < 3 || r.writes > 4 {
		t.Errorf("%d writes in three pauses", r.writes)
	}
	r.writeErr = nil
	r.Run(storeAgainAfter)
	r.expect("after the failures", r.fetch("b"), "0-3#2")
}

func TestStartOffsetIsStoredAgainAfterAFailure(t *testing.T) {
	r := newRig(t)
	r.writeErr = kerr.CoordinatorNotAvailable
	r.fetch("a")
	r.writeErr = nil
	if r.Run(5 * storeAgainAfter); r.state(key0).Start != 0 || r.writes != 2 {
		t.Errorf("start offset %d after %d writes", r.state(key0).Start, r.writes)
	}
}

func TestFencedPartitionFailsAllThatWaitsAndIsLoadedAgain(t *testing.T) {
	for _, err := range []*kerr.Error{
		kerr.FencedLeaderEpoch, kerr.FencedStateEpoch, kerr.UnknownTopicOrPartition, kerr.InvalidRequest,
	} {
		r := holding(t)
		r.delay, r.writeErr = time.Second, err
		all := []*reply{
			r.ack("a", 0, 0, ackAccept), r.ack("a", 1, 1, ackAccept), r.ask("b", waits(time.Minute)),
		}
		r.delay, r.state(key0).Start = 0, 2 // an administrator has reset the group
		r.Run(time.Second)
		if err == kerr.FencedStateEpoch {
			err = kerr.NotLeaderForPartition
		}
		for _, got := range all {
			r.expect("a waiting request", got, err.Message)
		}
		r.writeErr = nil
		r.expect("fetch", r.fetch("b"), "2-3#1")
	}
}

func TestPartitionIsDroppedWithItsLastMember(t *testing.T) {
	r := holding(t)
	r.fetch("b", names(key0, key1))
	r.m.Close("b")
	if r.Run(moment); len(r.m.partitions) != 2 {
		t.Fatalf("%d partitions are left while a member fetches", len(r.m.partitions))
	}
	r.expect("the last request", r.ask("a", acks(0, 1, ackAccept), inEpoch(epochCloses)), "")
	if m := r.m; len(m.partitions)+len(m.byID)+len(m.members)+len(m.sessions)+m.sessionKeys > 0 {
		t.Errorf("the manager keeps %v, %v and %d keys", m.partitions, m.members, m.sessionKeys)
	}
	r.expect("the next member", r.fetch("c"), "2-3#2")
}

func TestIdlePartitionIsDroppedWhenAnotherBrokerLeads(t *testing.T) {
	r := holding(t)
	if r.Elect(topicID, 2); len(r.m.partitions) > 0 {
		t.Error("the partition is kept")
	}
}

func withDeadLetters(t *testing.T) *rig {
	r := holding(t, dlq.TopicName+"=dead")
	r.CreateTopic("dead", [16]byte{2}, 1)
	return r
}

func (r *rig) expectLetters(want string, start int64) {
	r.Helper()
	if got := fmt.Sprint(r.letters); got != want || r.state(key0).Start != start {
		r.Fatalf("dead letters %s and start offset %d, want %s and %d", got, r.state(key0).Start,
			want, start)
	}
}

func TestRecordsAreArchivedOnlyAfterTheirDeadLetters(t *testing.T) {
	r := withDeadLetters(t)
	r.letterDelay = time.Second
	r.expect("ack", r.ack("a", 0, 3, ackReject, ackAccept, ackRelease, ackAccept), "")
	r.expectLetters("[0#1 rejected]", 0)
	r.Run(time.Second)
	r.expectLetters("[0#1 rejected]", 2)
	r.fetch("a")
	r.m.Close("a") // the partition outlasts its last member
	r.Run(2 * time.Second)
	if r.expectLetters("[0#1 rejected 2#2 exhausted]", 4); len(r.m.partitions) > 0 {
		t.Error("the partition outlasts its last dead letter")
	}
}

func TestNoDeadLetterIsWrittenBeforeItsStateIsStoredOrTwiceAfterIt(t *testing.T) {
	r := withDeadLetters(t)
	r.letterDelay, r.writeErr = time.Second, kerr.CoordinatorNotAvailable
	r.ack("a", 0, 0, ackReject)
	r.expectLetters("[]", 0)
	r.writeErr = nil
	r.ack("a", 0, 0, ackReject)
	r.writeErr = kerr.CoordinatorNotAvailable
	r.Run(3 * time.Second)
	r.expectLetters("[0#1 rejected]", 0)
	r.writeErr = nil
	r.Run(storeAgainAfter)
	r.expectLetters("[0#1 rejected]", 1)
}

func TestNextLeaderWritesTheDeadLettersThatWereUnderWay(t *testing.T) {
	r := newRig(t, dlq.TopicName+"=dead")
	r.CreateTopic("dead", [16]byte{2}, 1)
	r.produce(key0, 4)
	r.states[key0] = &sharestate.State{Batches: []sharestate.Batch{
		{First: 0, Last: 0, Delivery: sharestate.Archiving, Count: 1},
		{First: 1, Last: 1, Delivery: sharestate.Archiving, Count: 2},
	}}
	r.expect("fetch", r.fetch("a"), "2-3#1")
	r.expectLetters("[0#1 rejected 1#2 exhausted]", 2)
}

func TestDeposedLeaderLeavesItsDeadLettersToTheNext(t *testing.T) {
	r := withDeadLetters(t)
	r.delay = time.Second
	r.ack("a", 0, 0, ackReject)
	r.Elect(topicID, 2)
	r.Run(3 * time.Second)
	if r.expectLetters("[]", 0); len(r.m.partitions) > 0 {
		t.Error("the partition is kept")
	}
}

func TestRenewalRestartsTheLockOfOnlyItsRecordsAndIsNotStored(t *testing.T) {
	r := holding(t)
	r.Run(lockTime / 2)
	writes := r.writes
	if r.expect("renewal", r.ack("a", 0, 1, ackRenew), ""); r.writes != writes {
		t.Error("the renewal is stored")
	}
	r.Run(lockTime / 2)
	r.expect("after the first lock", r.fetch("b"), "2-3#2")
	r.Run(lockTime / 2)
	r.expect("after the renewed lock", r.fetch("b"), "0-1#2")
}

func TestExpiredRecordsAreDeliveredAgainOnlyOnceThatIsStored(t *testing.T) {
	r := holding(t)
	r.delay = time.Second
	r.Run(lockTime)
	r.expect("during the write", r.fetch("b"), "")
	r.Run(time.Second)
	r.expect("after it", r.fetch("b"), "0-3#2")
}

func TestRecordsBelowTheLogStartGetNoDeadLetterFromTheNextLeader(t *testing.T) {
	r := newRig(t, dlq.TopicName+"=dead")
	r.CreateTopic("dead", [16]byte{2}, 1)
	r.produce(key0, 2, 2)
	r.deleteRecords(2)
	r.states[key0] = &sharestate.State{Batches: []sharestate.Batch{
		{First: 0, Last: 2, Delivery: sharestate.Archiving, Count: 1},
	}}
	r.expect("fetch", r.fetch("a"), "3-3#1")
	r.expectLetters("[2#1 rejected]", 3)
}
