package storage

import (
	"testing"

	"pgregory.net/rapid"
)

// drawCopy returns the epochs that a replica notes when it copies a compacted log from some offset
// on, and the offsets that it has.
func drawCopy(t *rapid.T, epochs []int32) (c epochCache, kept []int64) {
	next := rapid.Int64Range(0, int64(len(epochs)-1)).Draw(t, "start")
	for offset := next; offset < int64(len(epochs)); offset++ {
		if offset == int64(len(epochs)-1) || rapid.Bool().Draw(t, "kept") {
			c.assign(epochs[offset], next)
			kept, next = append(kept, offset), offset+1
		}
	}
	return c, kept
}

func TestMergedEpochsAreRightForTheBatchesOfBothReplicas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var epochs []int32
		for epoch := range int32(6) {
			for range rapid.IntRange(1, 4).Draw(t, "batches") {
				epochs = append(epochs, epoch)
			}
		}
		merged, ownOffsets := drawCopy(t, epochs)
		other, otherOffsets := drawCopy(t, epochs)
		ownStart := merged.earliest().Start
		merged.merge(other)
		for _, offset := range append(ownOffsets, otherOffsets...) {
			if got := merged.epochAt(offset); got != epochs[offset] && offset >= ownStart {
				t.Fatalf("%v has epoch %d at offset %d of %v", merged, got, offset, epochs)
			}
		}
		for _, e := range merged.entries[1:] {
			if e.Start > 0 && epochs[e.Start-1] >= e.Epoch {
				t.Fatalf("%v starts epoch %d later than %v", merged, e.Epoch, epochs)
			}
		}
	})
}
