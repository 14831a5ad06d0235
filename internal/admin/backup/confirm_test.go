package backup

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

func TestOnlyConfirmedOffsetsAndEpochsAreCopied(t *testing.T) {
	at := func(offset int64, epoch int32) []byte {
		b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: offset, LeaderEpoch: epoch})
		b.Append(1, nil, nil)
		return b.Build()
	}
	for _, c := range []struct {
		name    string
		batches [][]byte
		want    int // batches; -1: an error
	}{
		{"no gap", [][]byte{at(0, 1), at(1, 1), at(2, 1)}, 3},
		{"a gap before the only batch", [][]byte{at(9, 1)}, 1},
		{"a confirmed gap", [][]byte{at(0, 1), at(5, 1), at(6, 1)}, 3},
		{"a gap before the last batch", [][]byte{at(0, 1), at(1, 1), at(6, 1)}, 2},
		{"a new epoch in the last batch", [][]byte{at(0, 1), at(1, 3), at(2, 3)[:20]}, 1},
		{"an offset that is too high", [][]byte{at(0, 1), at(5, 1), at(2, 1)}, -1},
		{"an offset that is too low", [][]byte{at(4, 1), at(1, 1), at(6, 1)}, -1},
		{"a wrong epoch", [][]byte{at(0, 1), at(1, 3), at(2, 1)}, -1},
	} {
		got, err := confirmed(slices.Concat(c.batches...))
		if (err != nil) != (c.want < 0) || err == nil && len(got) != c.want*len(c.batches[0]) {
			t.Errorf("%s: %d bytes, %v", c.name, len(got), err)
		}
	}
}
