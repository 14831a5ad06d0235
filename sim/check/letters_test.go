package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
)

const second = scheduler.Instant(1e9)

// lettered is a group in which a member was given offset 5 a second ago, and has not said anything of it.
func lettered() (*State, *Shares) {
	state := NewState(&fake{}, Promises{})
	s := NewShares(state, []event.Partition{{Topic: "t"}}, 5, "dlq.s")
	s.Delivered("m", 1, 0, 5, 1, second, second)
	return state, s
}

func TestARecordThatWasGivenUpHasOneDeadLetter(t *testing.T) {
	state, s := lettered()
	s.Said(0, 5, Rejected)
	wants(t, s.Acknowledged("m", 0, 5, Rejected, 2*second, 2*second), "")
	if at := s.Unwritten(0, 5, 6); at != 5 {
		t.Errorf("offset %d has no dead letter, want 5", at)
	}
	wants(t, s.Wrote(0, 5, Letter{Offset: 1, Writer: 7}, 3*second), "")
	if at := s.Unwritten(0, 5, 6); at != -1 {
		t.Errorf("offset %d has no dead letter", at)
	}
	wants(t, s.Wrote(0, 5, Letter{Offset: 1, Writer: 7}, 3*second), "") // read again
	wants(t, s.Wrote(0, 5, Letter{Offset: 2, Writer: 7}, 3*second), "has 2 dead letters")
	lead(state, 1, 2, 2*second)
	lead(state, 2, 1, 2*second)
	wants(t, s.Wrote(0, 5, Letter{Offset: 3, Writer: 8}, 3*second), "")
}

// A broker that does not know of its successor gives a record away, and writes its letter.
func TestADeposedLeaderMayWriteADeadLetter(t *testing.T) {
	state, s := lettered()
	lead(state, 1, 2, 2*second)
	s.Delivered("m", 1, 0, 5, 2, 3*second, 3*second)
	wants(t, s.Wrote(0, 5, Letter{Offset: 1, Writer: 7}, 4*second), "")
	wants(t, s.Wrote(0, 5, Letter{Offset: 2, Writer: 8}, 5*second), "")
	wants(t, s.Wrote(0, 5, Letter{Offset: 3, Writer: 8}, 6*second), "has 3 dead letters")
}

func TestAnAcceptedRecordHasNoDeadLetter(t *testing.T) {
	_, s := lettered()
	s.Said(0, 5, Accepted)
	wants(t, s.Acknowledged("m", 0, 5, Accepted, 2*second, 2*second), "")
	wants(t, s.Wrote(0, 5, Letter{}, 3*second), "was accepted")
}

func TestADeadLetterMayNotBeMissingHoweverLongTheLeaderTried(t *testing.T) {
	for after, want := range map[scheduler.Instant]int64{20 * second: 5, 32 * second: 5} {
		state, s := lettered()
		s.Said(0, 5, Rejected)
		s.Acknowledged("m", 0, 5, Rejected, 2*second, 2*second)
		lost := event.Event{Kind: event.DeadLettersLost, Partition: event.Partition{Topic: "t"}, Offset: 4, Len: 3}
		state.Observe(&Observation{T: after, Event: &lost})
		if at := s.Unwritten(0, 5, 6); at != want {
			t.Errorf("after %s offset %d has no dead letter, want %d", Seconds(after), at, want)
		}
	}
}

func lead(state *State, epoch, node int32, now scheduler.Instant) {
	e := event.Event{Kind: event.BecameLeader, Partition: event.Partition{Topic: "t"}, Epoch: epoch}
	state.Observe(&Observation{T: now, Node: node, Event: &e})
}
