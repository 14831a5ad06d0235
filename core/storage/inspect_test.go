package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"
	"time"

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

// followerCopy is a follower's log of seven batches, whose offsets are a stride apart.
func followerCopy(t *testing.T, stride int64, at func(offset int64) record.Batch) *rotting {
	r := newRotting(t, 1, 0)
	for i := range int64(7) {
		r.good = append(r.good, at(stride*i))
	}
	r.must("append", func(done func(error)) {
		if _, err := r.l.AppendAsFollower(slices.Concat(r.good...), nil, done); err != nil {
			t.Fatal(err)
		}
	})
	r.settle(r.l)
	return r
}

func singleRecord(offset int64) record.Batch { return batch(offset, 0, 1, 30, 1+offset) }

func messageOfVersion1(codec record.Codec) func(offset int64) record.Batch {
	return func(offset int64) record.Batch {
		const size, version = 100, 1
		m, be := make([]byte, size), binary.BigEndian
		be.PutUint64(m, uint64(offset))
		be.PutUint32(m[8:], size-12)
		m[16], m[17], m[size-1] = version, byte(codec), byte(offset)
		be.PutUint32(m[30:], size-34) // the value's length
		be.PutUint32(m[12:], crc32.ChecksumIEEE(m[16:]))
		return m
	}
}

// expectRepair allows two attempts, because the first may only find a misplaced neighbour.
func (r *rotting) expectRepair() {
	r.t.Helper()
	r.inspectAll()
	err := r.repair(r.good)
	if errors.Is(err, errAbandoned) {
		r.wait()
		err = r.repair(r.good)
	}
	if err != nil {
		r.t.Fatalf("repair: %v", err)
	}
	r.expectContent(r.good)
}

func TestAFlippedOffsetInACompactedTopicIsRepaired(t *testing.T) {
	withTwoFlips(t, []int{offsetByte, recordByte}, func(_ *testing.T, r *rotting) {
		config := smallConfig()
		config.Compact = true
		r.l.SetConfig(config)
		r.expectRepair()
	})
}

func TestAFlippedOffsetAmongGapsOrOldFormatsIsRepaired(t *testing.T) {
	for name, c := range map[string]struct {
		stride int64
		at     func(int64) record.Batch
	}{
		"compacted":    {3, singleRecord},
		"compressed":   {3, messageOfVersion1(record.Gzip)},
		"uncompressed": {1, messageOfVersion1(record.None)},
	} {
		for i := range 5 * 2 * 4 {
			corrupt, side, bit := 1+i/8, i/4%2*2-1, uint(i%4)
			t.Run(fmt.Sprint(name, corrupt, side, bit), func(t *testing.T) {
				r := followerCopy(t, c.stride, c.at)
				if name == "compacted" {
					r.l.SetConfig(compactConfig())
				}
				r.flip(corrupt, recordByte, 1)
				r.flip(corrupt+side, offsetByte, bit)
				r.expectRepair()
			})
		}
	}
}

func TestExplainedGapsDoNotWidenACorruptRange(t *testing.T) {
	check := func(name string, r *rotting) {
		r.flip(3, recordByte, 1)
		r.inspectAll()
		if got := r.l.CorruptRanges(); !slices.Equal(got, []OffsetRange{{21, 40}}) {
			t.Fatalf("%s: %v are corrupt, want 21 to 40", name, got)
		}
		if err := r.repair(r.good); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		r.expectContent(r.good)
	}
	check("compressed", followerCopy(t, 10, messageOfVersion1(record.Gzip)))
	for delay := time.Microsecond; delay < time.Second; delay += delay / 4 {
		r := followerCopy(t, 10, singleRecord)
		r.loop.AfterFunc(delay, func() { r.l.SetConfig(compactConfig()) })
		check(fmt.Sprint("compacted after ", delay), r)
	}
}

// Recovery leaves such a log if it cannot read the two segments that a crash has brought back.
func TestInspectionsRestoreEarlyEpochsBackwards(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	for epoch := range int32(3) {
		n.append(l, batch(0, 0, 2, 10, 0), epoch)
		l.roller.roll()
		n.wait(time.Second)
	}
	all := l.Epochs()
	l.epochs.entries = slices.Clone(all[2:])

	l.Suspect(all[0].Start)
	if n.wait(time.Second); !slices.Equal(l.Epochs(), all[2:]) {
		t.Fatalf("the epochs are %v before the second segment was read", l.Epochs())
	}
	l.Suspect(all[1].Start)
	if n.wait(time.Second); !slices.Equal(l.Epochs(), all) {
		t.Fatalf("the epochs are %v, want %v", l.Epochs(), all)
	}
	n.wantEpochFile(all...)
}

func TestACorruptBatchWithinAnEarlyEpochIsRepaired(t *testing.T) {
	r := newRotting(t, 1, 14)
	all := r.l.Epochs()
	r.l.epochs.entries[0].Start = r.l.endOf(r.l.segments.first())
	r.flip(1, recordByte, 1)
	if r.inspectAll(); !slices.Equal(r.l.Epochs(), all) {
		t.Fatalf("the epochs are %v, want %v", r.l.Epochs(), all)
	}
	if err := r.repair(r.good); err != nil {
		t.Fatal(err)
	}
	r.expectContent(r.good)
}

func TestEarlyEpochsStopAtACorruptRangeBetweenTwoEpochs(t *testing.T) {
	x := inspection{isAfterGap: true}
	x.early.assign(3, 10)
	if x.closeGap(4); len(x.early.entries) != 0 {
		t.Errorf("the epochs %v cover a range that may have epoch 4", x.early.entries)
	}
}
