package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"pgregory.net/rapid"
)

// rotting is a log, and the batches that another replica has of it.
type rotting struct {
	*node
	l    *Log
	good []record.Batch

	aborted []AbortedTxn // of the other replica
}

func newRotting(t fataler, seed uint64, batches int) *rotting {
	r := &rotting{node: newNode(t, seed)}
	r.l = r.open(r.options(smallConfig()))
	for i := range batches {
		r.append(r.l, batch(0, 0, 1+i%3, 30, int64(1000+i)), int32(i/7))
	}
	r.l.SetHighWatermark(r.l.LogEndOffset())
	r.settle(r.l)
	r.good = r.content(r.l)
	return r
}

// locate returns the file and the position of a byte of a batch.
func (r *rotting) locate(i, at int) (string, int64) {
	g := r.l.segments.floor(r.good[i].BaseOffset())
	for _, b := range r.good[:i] {
		if b.BaseOffset() >= g.base {
			at += len(b)
		}
	}
	return r.l.pathOf(g.base, logSuffix), int64(at)
}

func (r *rotting) flip(i, at int, bit uint) {
	name, pos := r.locate(i, at)
	r.disk.CorruptBit(name, pos, bit)
}

func (r *rotting) wait() {
	ended := false
	r.loop.AfterFunc(2*time.Second, func() { ended = true })
	r.run("a pause", &ended)
}

func (r *rotting) inspectAll() {
	for _, g := range r.l.segments.all() {
		r.l.Suspect(g.base)
	}
	r.wait()
}

// source is a replica that sends two batches at a time.
func (r *rotting) source(batches []record.Batch) RepairSource {
	return func(offset int64, readCommitted bool, accept func(RepairCopy) bool, done func(bool)) {
		r.loop.AfterFunc(time.Millisecond, func() {
			at := slices.IndexFunc(batches, func(b record.Batch) bool { return b.NextOffset() > offset })
			if at < 0 {
				done(false)
				return
			}
			c := RepairCopy{Batches: slices.Concat(batches[at:min(at+2, len(batches))]...)}
			for _, t := range r.aborted {
				if readCommitted && t.LastOffset >= offset {
					c.Aborted = append(c.Aborted, t)
				}
			}
			done(accept(c))
		})
	}
}

func (r *rotting) repair(from []record.Batch) error { return r.repairFrom(r.source(from)) }

func (r *rotting) repairFrom(source RepairSource) error {
	return r.await("repair", func(done func(error)) {
		r.l.Repair(source, func(_ int, err error) { done(err) })
	})
}

func (r *rotting) expectContent(want []record.Batch) {
	r.t.Helper()
	if got := r.content(r.l); !bytes.Equal(slices.Concat(got...), slices.Concat(want...)) {
		r.t.Fatalf("the log has %d batches that differ from the %d good ones", len(got), len(want))
	}
}

func drawFlip(t *rapid.T, r *rotting) int {
	i := rapid.IntRange(0, len(r.good)-1).Draw(t, "batch")
	at := rapid.OneOf(rapid.IntRange(0, 17), rapid.IntRange(0, len(r.good[i])-1)).Draw(t, "byte")
	r.flip(i, at, rapid.UintRange(0, 7).Draw(t, "bit"))
	return i
}

func TestVerifiedReadNeverReturnsOrSkipsAFlippedBatch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newRotting(t, 1, 30)
		bad := drawFlip(t, r)
		most := rapid.SampledFrom([]int{1, 300, 5000}).Draw(t, "bytes")
		for i, b := range r.good {
			got, err := r.read(r.l, ReadRequest{
				Offset: b.BaseOffset(), MaxBytes: most, UpTo: 1000, MinOneBatch: true, Verify: true,
			})
			if errors.Is(err, ErrCorrupt) && i >= bad {
				continue
			}
			if err != nil || len(got) == 0 || !bytes.HasPrefix(slices.Concat(r.good[i:]...), got) {
				t.Fatalf("batch %d, with batch %d flipped: %d bytes, %v", i, bad, len(got), err)
			}
		}
	})
}

func TestVerifiedReadsReuseOnlyReleasedMemory(t *testing.T) {
	r := newRotting(t, 1, 30)
	r.l.recent.releaseAll()
	read := func(i int) (s Slice) {
		q := ReadRequest{
			Offset: r.good[i].BaseOffset(), MaxBytes: 1, UpTo: 1000, MinOneBatch: true, Verify: true,
		}
		err := r.await("read", func(done func(error)) {
			_, _ = r.l.Read(q, func(got Slice, err error) { s = got; done(err) })
		})
		if err != nil || !bytes.Equal(s.Chunks[0].Bytes, r.good[i]) {
			t.Fatalf("batch %d: %d bytes, %v", i, s.Len, err)
		}
		return s
	}
	first := read(0)
	memory := &first.Chunks[0].Bytes[0]
	if second := read(3); &second.Chunks[0].Bytes[0] == memory {
		t.Fatal("a read has overwritten a slice that is in use")
	}
	first.Release()
	if third := read(3); &third.Chunks[0].Bytes[0] != memory {
		t.Fatal("a read has taken fresh memory, although a buffer was free")
	}
}

func TestOneFlippedBitCostsAtMostTwoBatchesUntilItIsRepaired(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newRotting(t, rapid.Uint64().Draw(t, "seed"), 30)
		bad := r.good[drawFlip(t, r)]
		r.inspectAll()
		want := r.l.CorruptRanges() // the successor of a misplaced batch is in doubt too
		if len(want) != 1 || want[0].From != bad.BaseOffset() || want[0].To < bad.NextOffset() ||
			want[0].To > bad.NextOffset()+int64(bad.Count()%3+1) {
			t.Fatalf("corrupt: %v, want the batch at %d", want, bad.BaseOffset())
		}
		for _, b := range r.good {
			got, err := r.read(r.l, ReadRequest{Offset: b.LastOffset(), MaxBytes: 5000, UpTo: 1000})
			isBad := want[0].From <= b.BaseOffset() && b.BaseOffset() < want[0].To
			if isBad != errors.Is(err, ErrCorrupt) || !isBad && !bytes.Equal(split(t, got)[0], b) {
				t.Fatalf("read at %d with %v corrupt: %v", b.LastOffset(), want, err)
			}
		}
		if err := r.repair(r.good); err != nil || len(r.l.CorruptRanges()) > 0 {
			t.Fatalf("repair: %v, and %v are left", err, r.l.CorruptRanges())
		}
		r.expectContent(r.good)
		r.disk.List("t-0/corrupt", func(names []string, err error) {
			if len(names) != 1 {
				t.Fatalf("kept files: %v, %v", names, err)
			}
		})
		r.wait()
	})
}

func TestUnreadableSectorsAndSeveralFlipsAreRepaired(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newRotting(t, rapid.Uint64().Draw(t, "seed"), 30)
		r.disk.MakeUnreadable(r.locate(rapid.IntRange(0, 29).Draw(t, "unreadable"), 0))
		for _, i := range rapid.SliceOfNDistinct(rapid.IntRange(0, 29), 0, 3, rapid.ID).Draw(t, "") {
			r.flip(i, 70, 1)
		}
		r.inspectAll()
		if err := r.repair(r.good); err != nil {
			t.Fatalf("repair: %v", err)
		}
		r.expectContent(r.good)
	})
}

func TestRepairWithoutAGoodCopyChangesNothing(t *testing.T) {
	r := newRotting(t, 1, 30)
	r.flip(10, 70, 1)
	r.inspectAll()
	diverged := slices.Clone(r.good)
	for i := 10; i < len(diverged); i++ {
		diverged[i] = bytes.Clone(diverged[i])
		diverged[i].SetLeaderEpoch(9)
	}
	for _, from := range [][]record.Batch{nil, r.good[:10], diverged} {
		if err := r.repair(from); !errors.Is(err, ErrNoGoodCopy) {
			t.Fatalf("repair from %d batches: %v", len(from), err)
		}
	}
	r.flip(10, 70, 1) // an operator restores the bit
	if err := r.repair(nil); !errors.Is(err, ErrNoGoodCopy) {
		t.Fatalf("repair: %v", err)
	}
	r.wait()
	r.expectContent(r.good)
}

func TestRecoveryKeepsNoBatchWhoseOffsetOrEpochItsSuccessorContradicts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newRotting(t, 1, 30)
		i, at := rapid.IntRange(0, 28).Draw(t, "batch"), rapid.IntRange(0, 15).Draw(t, "byte")
		isLast := r.l.segments.floor(r.good[i+1].BaseOffset()).base == r.good[i+1].BaseOffset()
		if at >= 12 && (i%7 == 0 || i%7 == 6 || isLast) {
			at -= 8 // another epoch would fit there
		}
		r.flip(i, at, rapid.UintRange(0, 7).Draw(t, "bit"))
		r.loop.Kill()
		r.disk.Kill()
		r.l = r.open(r.options(smallConfig()))
		r.inspectAll()
		err := r.repair(r.good)
		if errors.Is(err, errAbandoned) { // the start has summed the wrong header; see compareSum
			err = r.repair(r.good)
		}
		if err != nil || r.l.LogEndOffset() < r.good[i].BaseOffset() {
			t.Fatalf("repair: %v, and the log ends at %d", err, r.l.LogEndOffset())
		}
		r.expectContent(slices.DeleteFunc(r.good, func(b record.Batch) bool {
			return b.BaseOffset() >= r.l.LogEndOffset()
		}))
	})
}

func TestPowerLossDuringARepairLeavesTheOldOrTheRepairedSegment(t *testing.T) {
	for turns := uint64(0); ; turns++ {
		r, isDone := newRotting(t, turns, 30), false
		r.flip(3, 70, 1)
		r.inspectAll()
		r.l.Repair(r.source(r.good), func(int, error) { isDone = true })
		for range turns {
			r.world.Step()
		}
		if isDone {
			return
		}
		o := r.options(smallConfig())
		o.RecoveryPoint = r.l.active.base
		r.loop.Kill()
		r.disk.PowerLoss()
		r.l = r.open(o)
		r.inspectAll()
		if err := r.repair(r.good); err != nil {
			t.Fatalf("after %d turns: %v", turns, err)
		}
		r.expectContent(r.good)
	}
}

func TestTruncationAfterACorruptBatchLeavesNoGap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newRotting(t, 1, 30)
		if rapid.Bool().Draw(t, "positions are forgotten") {
			r.l.recent.releaseAll()
		}
		bad := drawFlip(t, r)
		end := min(rapid.OneOf(rapid.Just(bad+1), rapid.IntRange(1, 29)).Draw(t, "end"), 29)
		r.must("truncate", func(done func(error)) { r.l.TruncateTo(r.good[end].BaseOffset(), done) })
		r.inspectAll()
		for _, bad := range r.l.CorruptRanges() {
			if bad.To-bad.From > 5 { // two batches
				t.Fatalf("the truncation has removed valid batches: %v", bad)
			}
		}
		if err := r.repair(r.good); err != nil {
			t.Fatalf("repair: %v", err)
		}
		r.expectContent(r.good[:end])
	})
}

func TestRepairKeepsAValidBatchAfterAGapWhoseSuccessorIsMisplaced(t *testing.T) {
	r := &rotting{node: newNode(t, 1)}
	r.l = r.open(r.options(compactConfig()))
	for _, offset := range []int64{49, 100, 101, 102} {
		r.good = append(r.good, batch(offset, 0, 1, 30, 1000))
	}
	r.must("append", func(done func(error)) {
		if _, err := r.l.AppendAsFollower(slices.Concat(r.good...), nil, done); err != nil {
			t.Fatal(err)
		}
	})
	r.l.SetHighWatermark(103)
	r.flip(2, 7, 2) // 101 becomes 97
	r.inspectAll()
	if err := r.repair(r.good); err != nil {
		t.Fatal(err)
	}
	r.expectContent(r.good)
}

func TestVerifiedReadSkipsNothingAfterAnIndexEntryThatIsTooLow(t *testing.T) {
	r := newRotting(t, 1, 30)
	r.l.recent.releaseAll()
	r.l.segments.first().index.entries[0].relative = 0
	got, err := r.read(r.l, ReadRequest{Offset: 1, MaxBytes: 300, UpTo: 1000, Verify: true})
	if !bytes.HasPrefix(got, r.good[1]) {
		t.Fatalf("%d other bytes, %v", len(got), err)
	}
	if r.wait(); r.l.segments.first().index.entries[0].relative == 0 {
		t.Fatal("the index was not rebuilt")
	}
}

func TestUnreadableIndexIsRebuilt(t *testing.T) {
	r := newRotting(t, 1, 30)
	r.l.recent.releaseAll()
	r.l.segments.first().indexed = false
	r.disk.MakeUnreadable(r.l.pathOf(0, indexSuffix), 0)
	r.expectContent(r.good)
}

func TestDiskThatCannotReadAnyFileGoesOffline(t *testing.T) {
	r := newRotting(t, 1, 30)
	r.disk.FailReads(disk.ErrIO)
	r.inspectAll()
	if r.l.IsOnline() || len(r.l.CorruptRanges()) > 0 {
		t.Fatalf("online: %v, corrupt: %v", r.l.IsOnline(), r.l.CorruptRanges())
	}
}

func TestCorruptIndexIsRebuilt(t *testing.T) {
	r := newRotting(t, 1, 30)
	r.l.recent.releaseAll()
	r.l.segments.first().index.entries[0].position++
	r.inspectAll()
	for _, b := range r.good {
		got, err := r.read(r.l, ReadRequest{Offset: b.LastOffset(), MaxBytes: len(b), UpTo: 1000})
		if !bytes.Equal(got, b) {
			t.Fatalf("read at %d: %v", b.LastOffset(), err)
		}
	}
}

func TestRepairBringsBackNoAbortedRecordThatCompactionHasRemoved(t *testing.T) {
	for _, cleanings := range []int{0, 2, 3} {
		r := &rotting{node: newNode(t, 1)}
		r.l = r.open(r.options(compactConfig()))
		for i, commit := range []bool{false, true, true} {
			r.append(r.l, producerOf(r.node, 7, int32(i), true, put(fmt.Sprint(i), "x")), 0)
			end := record.BuildMarker(7, 0, record.Marker{Commit: commit}, r.loop.UnixMilli())
			r.must("marker", func(done func(error)) { r.l.AppendMarker(end, 0, 1, done) })
		}
		r.roll(r.l)
		r.l.SetHighWatermark(r.l.LogEndOffset())
		uncompacted := r.content(r.l)
		r.aborted = r.l.AbortedTxns(0, 6)
		for range cleanings { // the second one removes the transaction from the index
			r.l.cleaned = 0
			r.clean(r.l)
		}
		r.good = r.content(r.l)
		r.flip(0, 65, 1)
		r.flip(1, 65, 1)
		r.inspectAll()
		r.l.incomplete.is = cleanings == 3 // as while a rebuild waits for the repair
		if err := r.repair(uncompacted); err != nil {
			t.Fatal(err)
		}
		offsets := func(all []record.Batch) (offsets []int64) {
			for _, b := range all {
				offsets = append(offsets, b.BaseOffset())
			}
			return offsets
		}
		if got, want := offsets(r.content(r.l)), offsets(r.good); !slices.Equal(got, want) {
			t.Errorf("after %d cleanings the repair leaves %v, want %v", cleanings, got, want)
		}
	}
}

func TestRepairWithoutAnAbortMarkerHidesNoCommittedRecord(t *testing.T) {
	for _, hasData := range []bool{false, true} {
		r := &rotting{node: newNode(t, 1)}
		r.l = r.open(r.options(compactConfig()))
		for i, commit := range []bool{false, true} {
			r.append(r.l, producerOf(r.node, 7, int32(i), true, put(fmt.Sprint(i), "x")), 0)
			r.append(r.l, marker(7, 0, commit), 0)
		}
		r.roll(r.l)
		r.l.SetHighWatermark(4)
		r.good = r.content(r.l)
		var want []AbortedTxn
		wantEnd := int64(4)
		if r.flip(1, 65, 1); hasData {
			want, wantEnd = []AbortedTxn{{7, 0, 1, unmarked}}, 2
		} else {
			r.flip(0, 65, 1)
		}
		r.inspectAll()
		if err := r.repair(r.good[2:]); err != nil {
			t.Fatal(err)
		}
		got, end := r.l.AbortedTxns(0, 4), r.l.EndOfAnswer(0, 4)
		if !slices.Equal(got, want) || end != wantEnd {
			t.Errorf("aborted %v, response ends at %d; want %v, %d", got, end, want, wantEnd)
		}
	}
}

func TestSecondRepairStillKnowsWhatWasCompacted(t *testing.T) {
	r := &rotting{node: newNode(t, 1)}
	r.l = r.open(r.options(compactConfig()))
	for i := range 4 {
		r.append(r.l, producerOf(r.node, 7, int32(i), false, put(fmt.Sprint(i), "x")), 0)
	}
	r.roll(r.l)
	r.l.SetHighWatermark(r.l.LogEndOffset())
	r.clean(r.l)
	r.good = r.content(r.l)
	r.flip(1, 65, 1)
	r.inspectAll()
	r.l.incomplete.is = true
	err := r.await("repair", func(done func(error)) {
		r.l.Repair(r.source(r.good), func(_ int, err error) {
			if got := r.l.DecidedUpTo(); got != 4 || r.l.cleaned != 0 {
				t.Errorf("decided up to %d and cleaned up to %d, want 4 and 0", got, r.l.cleaned)
			}
			done(err)
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestVerifiedReadsShareTheirMemory(t *testing.T) {
	r := &rotting{node: newNode(t, 1)}
	r.l = r.open(r.options(compactConfig()))
	r.l.config.SegmentBytes = 1 << 20
	for range 50 {
		r.append(r.l, batch(0, 0, 1, 10_000, 1000), 0)
	}
	r.l.SetHighWatermark(r.l.LogEndOffset())
	r.settle(r.l)
	r.l.recent.all.maxPinned = 400_000
	for range 2 { // the first round gives its memory back
		var sizes []int
		for range 3 {
			all := ReadRequest{MaxBytes: 150_000, UpTo: 50, MinOneBatch: true, Verify: true}
			all.ForConsumer = true
			startColdRead(r.l, all, func(s Slice, _ error) { sizes = append(sizes, s.Len/10_000) })
		}
		r.wait()
		if slices.Sort(sizes); !slices.Equal(sizes, []int{3, 4, 14}) {
			t.Fatalf("the reads return %v batches", sizes)
		}
	}
}

func TestRecoveryNeverKeepsALastBatchAtAWrongOffset(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newRotting(t, 1, rapid.IntRange(2, 30).Draw(t, "batches"))
		last, o := len(r.good)-1, r.options(smallConfig())
		o.CleanedUpTo, o.Clean = rapid.Int64Range(0, 1).Draw(t, "cleaned"), rapid.Bool().Draw(t, "clean")
		if o.Clean {
			r.must("close", r.l.Close)
		} else if o.CleanedUpTo > 0 {
			o.HighWatermark = r.l.HighWatermark()
		}
		r.flip(last, rapid.IntRange(0, 7).Draw(t, "byte"), rapid.UintRange(0, 7).Draw(t, "bit"))
		r.loop.Kill()
		r.disk.Kill()
		r.l = r.open(o)
		if o.Clean {
			r.expectWholeAfterRepair()
			return
		}
		if r.l.LogEndOffset() != r.good[last].BaseOffset() || !r.l.shortened {
			t.Fatalf("the log ends at %d, want %d", r.l.LogEndOffset(), r.good[last].BaseOffset())
		}
		r.expectContent(r.good[:last])
	})
}

// A broker opens its logs before it knows which topics are compacted.
func TestRecoveryKeepsALastBatchAfterAGapThatCompactionHasLeft(t *testing.T) {
	for _, c := range []struct{ first, last, highWatermark, cleaned int64 }{
		{first: 1, last: 6}, {last: 4}, {last: 5, highWatermark: 6}, {last: 5, cleaned: 1},
	} {
		n := newNode(t, 1)
		o := n.options(smallConfig())
		l := n.open(o)
		n.must("append", func(done func(error)) {
			both := slices.Concat(batch(c.first, 0, 1, 30, 1000), batch(c.last, 0, 1, 30, 1000))
			if _, err := l.AppendAsFollower(both, nil, done); err != nil {
				t.Fatal(err)
			}
		})
		o.HighWatermark, o.CleanedUpTo = c.highWatermark, c.cleaned
		n.loop.Kill()
		n.disk.Kill()
		if end := n.open(o).LogEndOffset(); end != c.last+1 {
			t.Errorf("%+v: the log ends at %d", c, end)
		}
	}
}

// Retention would wait for that time.
func TestCleanStartIgnoresTheTimestampOfACorruptBatch(t *testing.T) {
	const maxTimestampPos = 35
	r := newRotting(t, 1, 5)
	last, o := len(r.good)-1, r.options(smallConfig())
	r.must("close", r.l.Close)
	r.flip(last, maxTimestampPos, 4)
	o.Clean = true
	r.l = r.open(o)
	if got, now := r.l.segments.first().maxTimestamp, r.loop.UnixMilli(); got > now {
		t.Errorf("the latest timestamp is %d, and the time is %d", got, now)
	}
	r.expectWholeAfterRepair()
	if got, want := r.l.segments.first().maxTimestamp, r.good[last].MaxTimestamp(); got != want {
		t.Errorf("the latest timestamp is %d after the repair, want %d", got, want)
	}
}

func TestRepairNeedsNoCopyOfAValidBatchThatContradictsItsPredecessor(t *testing.T) {
	for _, c := range []struct {
		flipped int // a batch of one record, at an even offset, or its successor
		want    error
	}{{3, nil}, {4, ErrNoGoodCopy}} {
		r := newRotting(t, 1, 7)
		r.flip(c.flipped, 7, 0)
		r.inspectAll()
		if err := r.repair(r.good[:4]); !errors.Is(err, c.want) {
			t.Fatalf("batch %d: %v, want %v", c.flipped, err, c.want)
		}
		if c.want == nil {
			r.expectContent(r.good)
		}
	}
}

func TestExactVerifiedReadGoesBeyondItsFirstWindow(t *testing.T) {
	n, config := newNode(t, 1), smallConfig()
	config.SegmentBytes = 1 << 20
	l := n.open(n.options(config))
	for i := range 1000 {
		n.append(l, batch(0, 0, 1, 30, int64(1000+i)), 0)
	}
	l.SetHighWatermark(l.LogEndOffset())
	n.settle(l)
	l.recent.releaseAll()
	var s Slice
	q := ReadRequest{MaxBytes: 1 << 20, UpTo: 1000, Verify: true, Exact: true}
	err := n.await("read", func(done func(error)) {
		_, _ = l.Read(q, func(got Slice, err error) { s = got; done(err) })
	})
	if err != nil || s.NextOffset != 1000 || s.Len <= readWindow {
		t.Fatalf("%d bytes up to offset %d, %v", s.Len, s.NextOffset, err)
	}
}

// corruptAtOffset1 returns a log with checkpoints, whose only batch of epoch 1 is corrupt.
func corruptAtOffset1(t *testing.T) *rotting {
	r := &rotting{node: newNode(t, 1)}
	r.l = r.smallLog(r.smallManager())
	for _, epoch := range []int32{0, 1, 2, 2} {
		r.append(r.l, batch(0, epoch, 1, 30, 1000), epoch)
	}
	r.l.SetHighWatermark(4)
	r.settle(r.l)
	r.good = r.content(r.l)
	r.flip(1, 70, 1)
	r.inspectAll()
	return r
}

func TestRepairOmitsNoRecordThatIsOnlyBelowTheLocalStart(t *testing.T) {
	r := corruptAtOffset1(t)
	r.l.tier.isPossible, r.l.localStart = true, 2 // as after a move to another directory
	if err := r.repair(r.good); err != nil {
		t.Fatal(err)
	}
	r.losePower()
	r.l = r.smallManager().Get(testPartition)
	r.expectContent(r.good)
}

func TestDeletionDoesNotWaitForTheCheckpointOfARepair(t *testing.T) {
	r, isWaiting := corruptAtOffset1(t), false
	r.l.AdvanceLogStart(2)
	r.l.home.save = func(func(error)) { isWaiting = true } // as on a full disk
	r.l.Repair(r.source(nil), func(int, error) {})
	r.run("the checkpoint", &isWaiting)
	r.must("delete", r.l.Delete)
}

func TestRepairThatOmitsDeletedRecordsLeavesNoHoleAfterACrash(t *testing.T) {
	r := corruptAtOffset1(t)
	r.l.AdvanceLogStart(2)
	if err := r.repair(r.good[2:]); err != nil {
		t.Fatal(err)
	}
	r.losePower()
	r.must("have all segments recovered", func(done func(error)) {
		WriteFileAtomic(r.disk, recoveryPointFile, appendHead(nil, 0), done)
	})
	r.l = r.smallManager().Get(testPartition)
	if r.l.logStart != 2 || !slices.Equal(r.l.Epochs(), []EpochEntry{{1, 1}, {2, 2}}) {
		t.Errorf("the log starts at %d, with the epochs %v", r.l.logStart, r.l.Epochs())
	}
}

func TestGuessedTimestampIsCorrectedAfterARestart(t *testing.T) {
	r := newRotting(t, 1, 3)
	r.l.recent.releaseAll()
	r.flip(0, 70, 1)
	r.must("truncate", func(done func(error)) { r.l.TruncateTo(r.good[1].BaseOffset(), done) })
	if !r.l.segments.first().isTimeGuessed {
		t.Fatal("the truncation has read all batches")
	}
	r.must("close", r.l.Close)
	r.flip(0, 70, 1) // an operator restores the bytes
	o := r.options(smallConfig())
	o.Clean = true
	r.l = r.open(o)
	r.wait()
	if got, want := r.l.segments.first().maxTimestamp, r.good[0].MaxTimestamp(); got != want {
		t.Errorf("the latest timestamp is %d, want %d", got, want)
	}
}

func TestRebuiltIndexIsDiscardedAfterATruncation(t *testing.T) {
	r := newRotting(t, 1, 30)
	g := r.l.segments.first()
	err := r.await("the rebuild", func(done func(error)) {
		r.l.buildIndex(g, rewriteFile, done)
		r.l.TruncateTo(r.good[1].BaseOffset(), func(error) {})
	})
	r.wait()
	if err != errAbandoned || g.maxTimestamp != r.good[0].MaxTimestamp() {
		t.Errorf("the rebuild returned %v, and the latest timestamp is %d", err, g.maxTimestamp)
	}
}

func TestRepairThatOmitsADeletedMarkerLeavesNoTransactionOpen(t *testing.T) {
	r := &rotting{node: newNode(t, 1)}
	r.l = r.smallLog(r.smallManager())
	r.append(r.l, producerOf(r.node, 7, 0, true, put("a", "1")), 0)
	r.append(r.l, marker(7, 0, true), 0)
	r.append(r.l, batch(0, 0, 1, 30, 1000), 0)
	r.l.SetHighWatermark(3)
	r.settle(r.l)
	r.good = r.content(r.l)
	r.flip(1, 70, 1)
	r.inspectAll()
	r.l.AdvanceLogStart(2)
	if err := r.repair(r.good[2:]); err != nil {
		t.Fatal(err)
	}
	r.must("replay", func(done func(error)) {
		r.l.rebuilder.load(0, 3, nil, func(p producers, err error) {
			if all := p.sorted(); len(all) != 1 || all[0].TxnFirstOffset != -1 {
				t.Errorf("the producers are %+v", all)
			}
			done(err)
		})
	})
}
