package causes

import (
	"testing"

	"github.com/lockstep/lockstep/scheduler"
)

func TestOnlyAFetchFromBeforeTheAssignmentMayFindItsReplicaUnknown(t *testing.T) {
	var a assignment
	a.set([]int32{1, 2, 4}, 10)
	a.set([]int32{3, 1, 2}, 20)
	a.set([]int32{1, 2, 3, 4}, 30)
	for _, c := range []struct {
		name              string
		id                int32
		arrived, answered scheduler.Instant
		want              bool
	}{
		{"known all along", 2, 15, 35, false},
		{"added during the fetch", 3, 15, 35, true},
		{"added at the instant of the arrival", 3, 20, 35, true},
		{"added before the fetch", 3, 21, 35, false},
		{"removed and added again", 4, 15, 35, true},
		{"immediate response", 4, 30, 30, false},
	} {
		if got := a.isNewTo(c.id, c.arrived, c.answered); got != c.want {
			t.Errorf("%s: exempt %t, want %t", c.name, got, c.want)
		}
	}
}
