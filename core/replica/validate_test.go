package replica

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

func TestFollowerHoldsBackALastBatchThatNoSuccessorConfirms(t *testing.T) {
	at := func(offset int64, epoch int32) record.Batch {
		b := batch("x")
		b.SetBaseOffset(offset)
		b.SetLeaderEpoch(epoch)
		return b
	}
	for name, c := range map[string]struct {
		batches []record.Batch
		want    int
	}{
		"contiguous":          {[]record.Batch{at(0, 0), at(1, 0)}, 2},
		"after a gap":         {[]record.Batch{at(0, 0), at(17, 0)}, 1},
		"in a new epoch":      {[]record.Batch{at(0, 0), at(1, 4)}, 1},
		"with its successor":  {[]record.Batch{at(0, 0), at(17, 4), at(18, 4)}, 3},
		"alone, for progress": {[]record.Batch{at(17, 4)}, 1},
	} {
		got := confirmed(slices.Concat(c.batches...))
		if !slices.Equal(got, slices.Concat(c.batches[:c.want]...)) {
			t.Errorf("%s: %d bytes, want %d batches", name, len(got), c.want)
		}
	}
}
