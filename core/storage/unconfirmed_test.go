package storage

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

// Compaction and the old formats allow a gap before the last batch.
func TestAWrongOffsetOfTheLastBatchIsCutOrUnconfirmed(t *testing.T) {
	for name, at := range map[string]func(int64) record.Batch{
		"compacted":    singleRecord,
		"compressed":   messageOfVersion1(record.Gzip),
		"uncompressed": messageOfVersion1(record.None),
	} {
		for i := range 2 * 8 {
			bit, isClean := uint(i/2), i%2 == 1
			r := &rotting{node: newNode(t, 1)}
			m := r.smallManager()
			r.l = r.smallLog(m)
			for _, offset := range []int64{0, 4, 5, 7} { // 7 becomes 6, and closes its gap
				b := at(offset)
				r.good = append(r.good, b)
				r.must("append", func(done func(error)) { r.l.AppendAsFollower(b, nil, done) })
			}
			if isClean {
				r.must("shutdown", m.Shutdown)
			}
			r.flip(3, offsetByte, bit)
			r.loop.Kill()
			r.disk.Kill()
			l := r.smallManager().Get(testPartition)
			u := l.Unconfirmed()
			isFound := l.LogEndOffset() <= 6 || len(l.CorruptRanges()) > 0
			if !isFound && (u == nil || u.From != 6 || u.Allows(r.good[3])) {
				t.Errorf("%s, bit %d, clean=%t: the log ends at %d, and %+v is unconfirmed",
					name, bit, isClean, l.LogEndOffset(), u)
			}
		}
	}
}

func TestOnlyALaterBatchOfOtherRecordsLeavesAnUnconfirmedOneAlone(t *testing.T) {
	h, _ := record.ParseHeader(batch(8, 1, 1, 30, 1))
	u := &UnconfirmedBatch{From: 6, header: h}
	for name, c := range map[string]struct {
		leaders   record.Batch
		isAllowed bool
	}{
		"the same":                    {batch(8, 1, 1, 30, 1), true},
		"compacted away":              {batch(9, 1, 1, 30, 2), true},
		"the same at a later offset":  {batch(12, 1, 1, 30, 1), false},
		"the same in another epoch":   {batch(8, 2, 1, 30, 1), false},
		"other records at its offset": {batch(8, 1, 1, 30, 2), false},
		"an earlier one":              {batch(6, 1, 1, 30, 2), false},
	} {
		if u.Allows(c.leaders) != c.isAllowed {
			t.Errorf("%s: want %t", name, c.isAllowed)
		}
	}
}
