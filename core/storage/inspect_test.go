package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

const offsetByte, recordByte = 7, 70

// withTwoFlips runs a test for each flipped offset near a batch with a flip in one of the places.
func withTwoFlips(t *testing.T, places []int, test func(t *testing.T, r *rotting)) {
	const batches, bits = 14, 4
	for a := range batches {
		for b := max(a-2, 0); b < min(a+3, batches); b++ {
			for i := range uint(len(places) * bits * bits) {
				at, bitOfA, bitOfB := places[i/bits/bits], i/bits%bits, i%bits
				name := fmt.Sprintf("batch %d byte %d bit %d, batch %d bit %d", a, at, bitOfA, b, bitOfB)
				t.Run(name, func(t *testing.T) {
					r := newRotting(t, 1, batches)
					r.flip(a, at, bitOfA)
					r.flip(b, offsetByte, bitOfB)
					test(t, r)
				})
			}
		}
	}
}

func TestAFlippedOffsetNextToACorruptBatchIsRepaired(t *testing.T) {
	withTwoFlips(t, []int{offsetByte, recordByte}, func(t *testing.T, r *rotting) {
		r.inspectAll()
		if err := r.repair(r.good); err != nil {
			t.Fatal(err)
		}
		r.expectContent(r.good)
	})
}

// For recovery and reads, two wrong offsets in a row are among the limits of validation.
func TestRecoveryKeepsNoFlippedOffsetNextToACorruptBatch(t *testing.T) {
	withTwoFlips(t, []int{recordByte}, func(t *testing.T, r *rotting) {
		r.loop.Kill()
		r.disk.Kill()
		r.l = r.open(r.options(smallConfig()))
		r.inspectAll()
		if err := r.repair(r.good); err != nil {
			t.Fatal(err)
		}
		r.expectContent(slices.DeleteFunc(r.good, func(b record.Batch) bool {
			return b.BaseOffset() >= r.l.LogEndOffset()
		}))
	})
}

func TestVerifiedReadReturnsNoFlippedOffsetNextToACorruptBatch(t *testing.T) {
	withTwoFlips(t, []int{recordByte}, func(t *testing.T, r *rotting) {
		r.l.recent.releaseAll()
		for i, b := range r.good {
			got, err := r.read(r.l, ReadRequest{
				Offset: b.BaseOffset(), MaxBytes: 5000, UpTo: 1000, MinOneBatch: true, Verify: true,
			})
			if !errors.Is(err, ErrCorrupt) && !bytes.HasPrefix(slices.Concat(r.good[i:]...), got) {
				t.Fatalf("batch %d: %d bytes, %v", i, len(got), err)
			}
		}
	})
}
