package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

// A group may be done with a record that no member was given, if answers were lost: as many as the
// limit has deliveries left.
func TestARecordThatNobodyHasIsMissing(t *testing.T) {
	state, s := lettered() // its limit is 5
	for lost := range 4 {
		if at := s.Missing(0, 5, 6); at != 5 {
			t.Errorf("after one delivery and %d lost answers offset %d is missing, want 5", lost, at)
		}
		s.Unheard(0, 2*second)
	}
	if at := s.Missing(0, 5, 6); at != -1 {
		t.Errorf("after one delivery and 4 lost answers offset %d is missing", at)
	}
	s.Delivered("m", 1, 0, 5, 2, 3*second, 3*second)
	if at := s.Missing(0, 5, 6); at != 5 {
		t.Errorf("answers count that were lost before the last delivery: offset %d is missing, want 5", at)
	}
	state.model.Intern(event.Partition{Topic: "t"}).Start = 6
	if at := s.Missing(0, 5, 6); at != -1 {
		t.Errorf("retention has deleted offset %d, and a broker that was killed has it back: it is missing", at)
	}
}

func TestALateResponseDoesNotHideTheLastDelivery(t *testing.T) {
	_, s := lettered() // its limit is 5
	s.Delivered("m", 1, 0, 5, 5, 3*second, 3*second)
	s.Delivered("n", 1, 0, 5, 4, 2*second, 4*second)
	if at := s.Missing(0, 5, 6); at != -1 {
		t.Errorf("offset %d has reached the delivery limit, and is missing", at)
	}
}
