package replica

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

// A copy for each forgotten partition would make one request quadratic.
func TestASessionFreesForgottenPartitionsWithFewCopies(t *testing.T) {
	const partitions = 512
	var s Session
	for i := range int32(partitions) {
		s.Put(NewFetchEntry(event.Partition{Topic: "t", Index: i}, 0, 1))
	}
	copied := 0
	for i := range int32(partitions - 1) {
		before := &s.members[0]
		s.Forget(event.Partition{Topic: "t", Index: i}, [16]byte{})
		if &s.members[0] != before {
			copied += s.Len()
		}
		if s.Len() < cap(s.members)/4 {
			t.Fatalf("%d partitions keep memory for %d", s.Len(), cap(s.members))
		}
	}
	if copied > partitions {
		t.Errorf("%d partitions were copied while %d were forgotten", copied, partitions-1)
	}
}
