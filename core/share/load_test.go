package share

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/sharestate"
)

func TestLoadOrdersWhatTheCoordinatorReturns(t *testing.T) {
	var r runs
	r.load(5, []sharestate.Batch{
		{First: 8, Last: 9, Count: 2}, {First: 0, Last: 8, Delivery: sharestate.Acknowledged},
	})
	if want := []run{{first: 9, last: 9, count: 2}}; r.start != 9 || !slices.Equal(r.all, want) {
		t.Errorf("start %d, runs %+v", r.start, r.all)
	}
}
