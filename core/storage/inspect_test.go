package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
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

// corruptCopy is a follower's log of seven batches at every tenth offset. The fourth is corrupt.
func corruptCopy(t *testing.T, at func(offset int64) record.Batch) *rotting {
	r := newRotting(t, 1, 0)
	for i := range int64(7) {
		r.good = append(r.good, at(10*i))
	}
	r.must("append", func(done func(error)) {
		if _, err := r.l.AppendAsFollower(slices.Concat(r.good...), nil, done); err != nil {
			t.Fatal(err)
		}
	})
	r.settle(r.l)
	r.flip(3, recordByte, 1)
	r.inspectAll()
	return r
}

func TestExplainedGapsDoNotWidenACorruptRange(t *testing.T) {
	compacted := corruptCopy(t, func(offset int64) record.Batch { return batch(offset, 0, 1, 30, 1) })
	compacted.l.SetConfig(compactConfig())
	compacted.wait()
	legacy := corruptCopy(t, func(offset int64) record.Batch {
		const size, version, gzip = 100, 1, 1
		m, be := make([]byte, size), binary.BigEndian
		be.PutUint64(m, uint64(offset))
		be.PutUint32(m[8:], size-12)
		m[16], m[17] = version, gzip
		be.PutUint32(m[30:], size-34) // the value's length
		be.PutUint32(m[12:], crc32.ChecksumIEEE(m[16:]))
		return m
	})
	for name, r := range map[string]*rotting{"compacted": compacted, "legacy": legacy} {
		if got := r.l.CorruptRanges(); !slices.Equal(got, []OffsetRange{{21, 40}}) {
			t.Errorf("%s: %v are corrupt, want 21 to 40", name, got)
		}
	}
}
