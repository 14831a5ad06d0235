package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// restartAfterKill opens the log again, with the checkpoints of a log that is committed whole.
func (r *rotting) restartAfterKill(isSynced bool) {
	r.t.Helper()
	o := r.options(r.l.config)
	if o.HighWatermark = r.l.LogEndOffset(); isSynced {
		r.must("flush", r.l.Flush)
		o.RecoveryPoint = r.l.RecoveryPoint()
	}
	r.loop.Kill()
	r.disk.Kill()
	r.l = r.open(o)
}

// loseSector fills the sector that has a position with zeros, as a power loss may leave it.
func (n *node) loseSector(name string, pos int64) {
	content := slices.Clone(n.disk.Peek(name))
	pos -= pos % sectorSize
	clear(content[pos:min(pos+sectorSize, int64(len(content)))])
	n.write(name, content)
}

// inOneSegment is a log of 30 batches in five leader epochs.
func inOneSegment(t *testing.T) *rotting {
	r := &rotting{node: newNode(t, 1)}
	config := smallConfig()
	config.SegmentBytes = 1 << 20
	r.l = r.open(r.options(config))
	for i := range 30 {
		r.append(r.l, batch(0, 0, 1+i%3, 30, int64(1000+i)), int32(i/7))
	}
	r.good = r.content(r.l)
	return r
}

func (r *rotting) expectWholeAfterRepair() {
	r.t.Helper()
	if got, want := r.l.LogEndOffset(), r.good[len(r.good)-1].NextOffset(); got != want {
		r.t.Fatalf("the log ends at %d, want %d; %v", got, want, r.aside())
	}
	r.expectRepair()
}

func TestNoFlippedBitAndKillCostsAnFsyncedRecord(t *testing.T) {
	for _, i := range []int{0, 1, 5, 6, 7, 8, 27, 28, 29} {
		for bit := range 8 * (record.HeaderSize + 2) {
			at := bit / 8
			isEpoch, isLength := 12 <= at && at < 16, 8 <= at && at < 12
			switch {
			case at > 17 && bit%8 != 0: // the CRC covers these alike
			case isEpoch && (i%7 == 0 || i%7 == 6 || i == 29): // see the limits in doc.go
			case isLength && i == 29: // the file seems to have lost its end
			default:
				t.Run(fmt.Sprint("batch ", i, " byte ", at, " bit ", bit%8), func(t *testing.T) {
					r := inOneSegment(t)
					r.flip(i, at, uint(bit%8))
					r.restartAfterKill(true)
					r.expectWholeAfterRepair()
				})
			}
		}
	}
}

func TestRecoveryReportsTheRangeAndServesTheRecordsAroundIt(t *testing.T) {
	for _, isSynced := range []bool{true, false} {
		r := inOneSegment(t)
		r.flip(5, recordByte, 1)
		r.restartAfterKill(isSynced)
		bad := OffsetRange{r.good[5].BaseOffset(), r.good[5].NextOffset()}
		if got := r.l.CorruptRanges(); !slices.Equal(got, []OffsetRange{bad}) {
			t.Fatalf("synced %v: %v are corrupt, want %v", isSynced, got, bad)
		}
		for _, b := range slices.Delete(slices.Clone(r.good), 5, 6) {
			q := ReadRequest{Offset: b.BaseOffset(), MaxBytes: 1, UpTo: 1000, MinOneBatch: true}
			if got, err := r.read(r.l, q); err != nil || !slices.Equal(got, b) {
				t.Fatalf("synced %v: read at %d: %v", isSynced, b.BaseOffset(), err)
			}
		}
		r.good = append(r.good, batch(0, 0, 1, 30, 2000))
		r.append(r.l, r.good[30], 9)
		r.good[30] = batch(60, 9, 1, 30, 2000)
		r.expectWholeAfterRepair()
	}
}

func TestAnUnreadableSectorAnywhereSurvivesARestart(t *testing.T) {
	for pos := int64(0); pos < inOneSegment(t).l.Size(); pos += sectorSize {
		for _, isClean := range []bool{false, true} {
			t.Run(fmt.Sprint(pos, isClean), func(t *testing.T) {
				r := inOneSegment(t)
				r.must("flush", r.l.Flush)
				r.disk.MakeUnreadable(r.l.pathOf(0, logSuffix), pos)
				if isClean {
					o := r.options(r.l.config)
					o.Clean = true
					r.must("close", r.l.Close)
					r.l = r.open(o)
				} else {
					r.restartAfterKill(true)
				}
				r.expectWholeAfterRepair()
			})
		}
	}
}

func TestRecoveryCutsAtALostSectorOnlyIfItWasNotFsynced(t *testing.T) {
	for _, isSynced := range []bool{true, false} {
		r := inOneSegment(t)
		r.loseSector(r.l.pathOf(0, logSuffix), 2*sectorSize)
		if r.restartAfterKill(isSynced); isSynced {
			r.expectWholeAfterRepair()
			continue
		}
		if size := r.l.Size(); size > 2*sectorSize || size < 2*sectorSize-200 ||
			len(r.l.CorruptRanges()) > 0 || r.aside().Len == 0 {
			t.Fatalf("%d bytes are left, %v are corrupt; %v", size, r.l.CorruptRanges(), r.aside())
		}
	}
}

func TestRecoveryCutsAtARangeWhoseEpochsItCannotKnow(t *testing.T) {
	r := inOneSegment(t)
	r.flip(6, recordByte, 1)
	r.must("remove", func(done func(error)) { r.disk.Remove(r.l.path(epochFile), done) })
	r.restartAfterKill(true)
	if end := r.l.LogEndOffset(); end != r.good[6].BaseOffset() || r.aside().Len != 47 {
		t.Fatalf("the log ends at %d; %v", end, r.aside())
	}
}

func TestTheMetadataLogIsCutAtACorruptBatch(t *testing.T) {
	r := inOneSegment(t)
	r.flip(5, recordByte, 1)
	o := r.options(r.l.config)
	o.Partition = event.MetadataPartition
	r.loop.Kill()
	r.disk.Kill()
	if l := r.open(o); l.LogEndOffset() != 9 || l.RecordsSetAside() != 48 {
		t.Fatalf("the log ends at %d, and %d records are set aside", l.LogEndOffset(),
			l.RecordsSetAside())
	}
}

func TestADiskThatReadsNothingIsNoCorruptRange(t *testing.T) {
	r := inOneSegment(t)
	r.disk.FailReads(disk.ErrIO)
	r.inspectAll()
	if r.l.failure == nil || len(r.l.CorruptRanges()) > 0 {
		t.Fatalf("the log's failure is %v, and %v are corrupt", r.l.failure, r.l.CorruptRanges())
	}
}

func TestASearchByTimestampDoesNotSkipARangeThatRecoveryHasMarked(t *testing.T) {
	r := inOneSegment(t)
	r.flip(29, recordByte, 1)
	r.restartAfterKill(true)
	err := r.await("search", func(done func(error)) {
		r.l.OffsetForTimestamp(1031, 1000, func(_, _ int64, _ int32, err error) { done(err) })
	})
	if !isCorruption(err) {
		t.Fatalf("the search for a timestamp of the corrupt batch returned %v", err)
	}
}

func TestBatchesOfAMisdirectedBlockAreNotTakenForTheLogs(t *testing.T) {
	var other []byte
	for offset := range int64(30) {
		other = append(other, batch(offset, 0, 1, 20, 7)...)
	}
	for from := 1; from+sectorSize < len(other); from += 29 {
		r := inOneSegment(t)
		name, pos := r.locate(4, 0)
		if from%(len(other)/30) == int(sectorSize-pos) {
			continue // a foreign batch would begin where the log's did, and nothing could tell
		}
		content := slices.Clone(r.disk.Peek(name))
		copy(content[sectorSize:2*sectorSize], other[from:])
		r.write(name, content)
		r.restartAfterKill(true)
		r.expectWholeAfterRepair()
	}
}

func TestBatchesInsideARecordAreNotTakenForTheLogs(t *testing.T) {
	var inner []byte
	for offset := range int64(5) {
		inner = append(inner, batch(2+offset, 0, 1, 30, 7)...)
	}
	b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: 1, ProducerID: record.NoProducerID})
	b.Append(0, nil, inner)
	file := slices.Concat(batch(0, 0, 1, 30, 1), b.Build(), batch(2, 0, 1, 30, 1))
	file[len(batch(0, 0, 1, 30, 1))+30] ^= 1
	var got []string
	w := NewWalker(WalkOptions{Size: int64(len(file)), End: NoEnd})
	for r, more := w.Next(); more; r, more = w.Next() {
		for _, s := range w.Feed(copy(r.Buf, file[r.Pos:]), nil) {
			got = append(got, fmt.Sprint(s.From, s.To, s.Kind == SpanValid))
		}
	}
	if want := "0 1 true, 1 2 false, 2 3 true"; strings.Join(got, ", ") != want {
		t.Fatalf("the spans are %q, want %s", got, want)
	}
}

func TestACorruptAbortMarkerIsNotForgottenByLaterRestarts(t *testing.T) {
	for _, restart := range []string{"none", "kill", "clean", "kill after the repair"} {
		r := newRotting(t, 1, 0)
		for _, b := range []record.Batch{
			singleRecord(0), txnBatch(7, 0, 0, 2, 30), marker(7, 0, false),
			txnBatch(7, 0, 2, 2, 30), marker(7, 0, true), singleRecord(0), singleRecord(0),
		} {
			r.append(r.l, b, 0)
		}
		r.good = r.content(r.l)
		want := r.l.AbortedTxns(0, 100)
		r.flip(2, 65, 1)
		r.restartAfterKill(true)
		switch o := r.options(r.l.config); restart {
		case "kill":
			r.restartAfterKill(true)
		case "clean":
			o.Clean = true
			r.must("close", r.l.Close)
			r.l = r.open(o)
		case "kill after the repair":
			if err := r.repair(r.good); err != nil {
				t.Fatal(err)
			}
			r.restartAfterKill(true)
		}
		r.l.SetHighWatermark(r.l.LogEndOffset())
		r.expectRepair()
		r.wait()
		if got := r.l.AbortedTxns(0, 100); len(want) != 1 || !slices.Equal(got, want) ||
			strings.Contains(r.list("t-0"), reindexSuffix) {
			t.Errorf("%s: %v are aborted, want %v; files: %s", restart, got, want, r.list("t-0"))
		}
	}
}

func TestALogNeverEndsAtARecoveryPointWithinABatch(t *testing.T) {
	r := inOneSegment(t)
	r.must("flush", r.l.Flush)
	o := r.options(r.l.config)
	o.RecoveryPoint = r.l.RecoveryPoint()
	r.append(r.l, batch(0, 0, 2, 30, 2000), 4)
	r.good, o.HighWatermark = r.content(r.l), r.l.LogEndOffset()
	r.flip(29, recordByte, 1)
	r.flip(30, recordByte, 1)
	r.loop.Kill()
	r.disk.Kill()
	if end := r.open(o).LogEndOffset(); end != r.good[29].BaseOffset() {
		t.Fatalf("the log ends at %d", end)
	}
}

func TestALastRangeInAnEpochThatTheCheckpointLacksIsCut(t *testing.T) {
	r := inOneSegment(t)
	old := slices.Clone(r.disk.Peek(r.l.path(epochFile)))
	r.append(r.l, batch(0, 0, 2, 30, 2000), 9)
	r.good = r.content(r.l)
	r.write(r.l.path(epochFile), old)
	r.flip(30, recordByte, 1)
	if r.restartAfterKill(true); r.l.LogEndOffset() != 60 {
		t.Fatalf("the log ends at %d with the epochs %v", r.l.LogEndOffset(), r.l.Epochs())
	}
}

func TestALastOffsetBeyondTheSegmentsReachIsNoGapOfCompaction(t *testing.T) {
	r := inOneSegment(t)
	o := r.options(r.l.config)
	o.CleanedUpTo = 1
	r.flip(29, 2, 0)
	r.loop.Kill()
	r.disk.Kill()
	if end := r.open(o).LogEndOffset(); end != r.good[29].BaseOffset() {
		t.Fatalf("the log ends at %d", end)
	}
}

func TestAFlippedBitAboveTheRecoveryPointIsNoTornWrite(t *testing.T) {
	const lengthByte = 9
	for _, at := range []int{lengthByte, recordByte} {
		r := newRotting(t, 1, 0)
		config := smallConfig()
		config.SegmentBytes = 1 << 20
		r.l.SetConfig(config)
		for range 5 {
			r.append(r.l, batch(0, 0, 1, 443, 1), 0)
		}
		if r.good = r.content(r.l); len(r.good[0]) != sectorSize+1 {
			t.Fatalf("a batch of %d bytes has no last byte alone in a sector", len(r.good[0]))
		}
		r.flip(0, at, 1)
		r.restartAfterKill(false)
		r.expectWholeAfterRepair()
	}
}

// A follower of a compacted topic has gaps that its own cleaner does not explain.
func TestATornTailTakesNoValidBatchWhereverAGapIs(t *testing.T) {
	for _, bases := range [][]int64{{0, 1, 2, 3}, {0, 1, 2, 13}, {0, 1, 12, 13}, {0, 11, 12, 13}} {
		var file []byte
		for _, base := range bases {
			file = append(file, batch(base, 0, 1, 30, 1)...)
		}
		valid := int64(len(file))
		file = append(file, batch(bases[3]+1, 0, 1, 30, 1)[:record.HeaderSize+5]...)
		w := NewWalker(WalkOptions{Size: int64(len(file)), End: NoEnd})
		var spans []Span
		for r, more := w.Next(); more; r, more = w.Next() {
			spans = append(spans, w.Feed(copy(r.Buf, file[r.Pos:]), nil)...)
		}
		if last := spans[len(spans)-1]; len(spans) != 5 || last.Kind != SpanTorn || last.Pos != valid {
			t.Errorf("offsets %v: %d spans, the last from byte %d instead of %d", bases, len(spans),
				last.Pos, valid)
		}
	}
}
