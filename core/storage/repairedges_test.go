package storage

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

// compactedCopy has seven batches at the given offsets. Those at the offsets in equal are alike.
func compactedCopy(t *testing.T, offsets [7]int64, equal ...int64) *rotting {
	r := followerCopy(t, 1, func(i int64) record.Batch {
		if slices.Contains(equal, offsets[i]) {
			return batch(offsets[i], 0, 1, 30, 999)
		}
		return singleRecord(offsets[i])
	})
	r.l.SetConfig(compactConfig())
	return r
}

// withRaisedNeighbour has its first batch at offset 4 instead of 0, and a corrupt second batch.
func withRaisedNeighbour(t *testing.T) *rotting {
	r := compactedCopy(t, [7]int64{0, 1, 2, 3, 4, 5, 6})
	r.flip(0, offsetByte, 2)
	r.flip(1, recordByte, 1)
	return r
}

func (r *rotting) expectRepairFrom(source RepairSource) {
	r.t.Helper()
	r.inspectAll()
	var err error
	for range mostPostponements + 2 {
		err = r.repairFrom(source)
		r.wait()
	}
	if err != nil {
		r.t.Fatalf("repair: %v", err)
	}
	r.expectContent(r.good)
}

func (r *rotting) twoSources(first, second []record.Batch) RepairSource {
	return func(offset int64, committed bool, accept func(RepairCopy) bool, done func(bool)) {
		r.source(first)(offset, committed, accept, func(isAccepted bool) {
			if isAccepted {
				done(true)
				return
			}
			r.source(second)(offset, committed, accept, done)
		})
	}
}

func TestAFailedFetchDoesNotHideAMisplacedNeighbour(t *testing.T) {
	for failing := 1; failing < 8; failing++ {
		t.Run(fmt.Sprint(failing), func(t *testing.T) {
			r, fetches := withRaisedNeighbour(t), 0
			r.expectRepairFrom(func(at int64, _ bool, ok func(RepairCopy) bool, done func(bool)) {
				batches := r.good
				if fetches++; fetches == failing {
					batches = nil
				}
				r.source(batches)(at, false, ok, done)
			})
		})
	}
}

func TestRecordsInTheGapShowAMisplacedNeighbour(t *testing.T) {
	r := withRaisedNeighbour(t)
	r.good = r.good[1:] // the other replica has compacted that batch away
	r.expectRepairFrom(r.source(r.good))
}

func TestAPartOfTheGapShowsAMisplacedNeighbour(t *testing.T) {
	for _, other := range []struct{ first, corrupt int64 }{{0, 3}, {0, 4}, {1, 3}, {1, 4}} {
		t.Run(fmt.Sprint(other), func(t *testing.T) {
			r := withRaisedNeighbour(t)
			r.good = r.good[other.first:]
			r.expectRepairFrom(r.sourceExcept(r.good, OffsetRange{other.corrupt, other.corrupt + 1}))
		})
	}
}

// sourceExcept is a replica whose reads stop at its corrupt ranges.
func (r *rotting) sourceExcept(batches []record.Batch, corrupt ...OffsetRange) RepairSource {
	return func(at int64, _ bool, accept func(RepairCopy) bool, done func(bool)) {
		readable := slices.Clone(batches)
		for _, bad := range corrupt {
			readable = slices.DeleteFunc(readable, func(b record.Batch) bool {
				return at < bad.To && b.NextOffset() > bad.From
			})
		}
		r.source(readable)(at, false, accept, done)
	}
}

func TestReplicasThatAreCompactedDifferentlyRepairEachOther(t *testing.T) {
	for i := range 6 {
		inSparse, inDense := 2+i/3, 1+i%3
		t.Run(fmt.Sprint(inSparse, inDense), func(t *testing.T) {
			sparse := compactedCopy(t, [7]int64{0, 4, 5, 6, 7, 8, 9})
			dense := compactedCopy(t, [7]int64{0, 1, 2, 3, 4, 5, 6})
			sparse.flip(inSparse, recordByte, 1)
			dense.flip(inDense, recordByte, 1)
			dense.inspectAll()
			sparse.expectRepairFrom(sparse.sourceExcept(dense.good, dense.l.CorruptRanges()...))
			dense.good = slices.Delete(dense.good, inDense, inDense+1) // sparse has compacted it
			dense.expectRepairFrom(dense.source(sparse.good))
		})
	}
}

func TestTheSecondReplicaShowsAMisplacedNeighbour(t *testing.T) {
	r := withRaisedNeighbour(t)
	r.inspectAll()
	err := r.repairFrom(r.twoSources(r.good[5:], r.good)) // the first replica has the gap too
	if !errors.Is(err, errAbandoned) {
		t.Fatalf("repair: %v", err)
	}
	r.expectRepairFrom(r.source(r.good))
}

func TestTheSecondReplicaConfirmsANeighbour(t *testing.T) {
	r := compactedCopy(t, [7]int64{0, 1, 2, 3, 4, 8, 9})
	r.flip(3, recordByte, 1)
	wrong := slices.Clone(r.good)
	wrong[4] = slices.Clone(wrong[4])
	wrong[4][offsetByte] ^= 1
	r.expectRepairFrom(r.twoSources(wrong, r.good))
}

func TestARepairEndsIfNoReplicaServesAnEqualNeighbour(t *testing.T) {
	r := compactedCopy(t, [7]int64{0, 1, 2, 3, 4, 8, 9}, 3, 4)
	r.flip(3, recordByte, 1)
	r.expectRepairFrom(r.source(r.good[:4]))
}

func TestAFlippedOffsetBetweenTwoCorruptBatchesIsRepaired(t *testing.T) {
	for i := range 2 * 11 * 4 {
		isCompacted, middle, bit := i%2 == 1, 1+i/8, uint(i/2%4)
		t.Run(fmt.Sprint(isCompacted, middle, bit), func(t *testing.T) {
			r := newRotting(t, 1, 0)
			config := smallConfig()
			config.SegmentBytes, config.Compact = 1<<20, isCompacted
			r.l.SetConfig(config)
			for i := range int64(16) {
				r.append(r.l, batch(0, 0, 1+int(i%3), 30, 1000+i), 0)
			}
			r.settle(r.l)
			r.good = r.content(r.l)
			r.l.active.sums = segmentSums{} // as after a restart
			r.flip(middle-1, recordByte, 1)
			r.flip(middle, offsetByte, bit)
			r.flip(middle+1, recordByte, 1)
			r.expectRepairFrom(r.source(r.good))
		})
	}
}

func TestABatchBetweenTwoCorruptOnesStaysIfNoReplicaHasIt(t *testing.T) {
	r := followerCopy(t, 1, singleRecord)
	r.flip(2, recordByte, 1)
	r.flip(4, recordByte, 1)
	r.expectRepairFrom(r.sourceExcept(r.good, OffsetRange{3, 4}))
}
