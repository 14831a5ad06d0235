package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
)

// summed is a log with a manifest, whose first segment has eight batches.
type summed struct {
	*rotting
	m *Manager
}

// newSummed leaves gaps in which offsets can move. between runs after the fourth batch.
func newSummed(t *testing.T, between func(*summed)) *summed {
	s := &summed{rotting: &rotting{node: newNode(t, 1)}}
	s.m = s.smallManager()
	s.l = s.smallLog(s.m)
	s.configure()
	for i := range int64(9) {
		if i == 4 {
			between(s)
		} else if i == 8 {
			s.roll(s.l)
		}
		b := singleRecord(8 * i)
		s.good = append(s.good, b)
		s.must("append", func(done func(error)) { s.l.AppendAsFollower(b, nil, done) })
	}
	s.l.SetHighWatermark(s.l.LogEndOffset())
	s.sleep(3 * lateWriteDelay)
	return s
}

func (s *summed) configure() {
	config := compactConfig()
	config.SegmentBytes = 1 << 20
	s.l.SetConfig(config)
}

func (s *summed) reopen() {
	s.must("shutdown", s.m.Shutdown)
	s.m = s.smallManager()
	s.l = s.m.Get(testPartition)
	s.configure()
}

func (s *summed) scrub() {
	s.m.StartScrubbing(ScrubConfig{BytesPerSecond: 1 << 20, Interval: time.Second})
	s.sleep(3 * lateWriteDelay)
	s.m.StartScrubbing(ScrubConfig{})
}

func (s *summed) cutAndAppendAgain() {
	last := s.good[len(s.good)-1]
	s.must("truncate", func(done func(error)) { s.l.TruncateTo(last.BaseOffset(), done) })
	s.must("append", func(done func(error)) { s.l.AppendAsFollower(last, nil, done) })
}

func TestScrubberFindsValidBatchesThatTheLogHasNotWritten(t *testing.T) {
	for history, between := range map[string]func(*summed){
		"appended": func(*summed) {}, "restarted": (*summed).reopen,
		"truncated": (*summed).cutAndAppendAgain,
	} {
		for damage, change := range map[string]func(*summed){
			"nothing":     nil,
			"two offsets": func(s *summed) { s.flip(5, offsetByte, 1); s.flip(6, offsetByte, 1) },
			"a stale batch": func(s *summed) {
				name, pos := s.locate(6, 0)
				file := bytes.Clone(s.disk.Peek(name))
				copy(file[pos:], batch(48, 0, 1, 30, 7))
				s.disk.Overwrite(name, file)
			},
		} {
			t.Run(fmt.Sprint(history, ", ", damage), func(t *testing.T) {
				s := newSummed(t, between)
				s.reopen()
				var want []OffsetRange
				if change != nil {
					change(s)
					want = []OffsetRange{{0, 57}}
				}
				if s.scrub(); !slices.Equal(s.l.CorruptRanges(), want) {
					t.Fatalf("%v are corrupt, want %v", s.l.CorruptRanges(), want)
				}
				if err := s.repair(s.good); err != nil {
					t.Fatal(err)
				}
				if s.scrub(); len(s.l.CorruptRanges()) > 0 {
					t.Fatalf("%v are corrupt after the repair", s.l.CorruptRanges())
				}
				s.expectContent(s.good)
			})
		}
	}
}

func TestScrubberCompletesTheSumOfASegment(t *testing.T) {
	s := newSummed(t, (*summed).cutAndAppendAgain)
	s.scrub()
	s.reopen()
	s.flip(1, offsetByte, 1)
	if s.scrub(); len(s.l.CorruptRanges()) != 1 {
		t.Errorf("%v are corrupt", s.l.CorruptRanges())
	}
}

func TestAStartAdoptsNoEpochThatContradictsTheSum(t *testing.T) {
	const epochByte = 15
	r := &rotting{node: newNode(t, 1)}
	r.l = r.smallLog(r.smallManager())
	for i, epoch := range []int32{2, 2, 3} {
		if i == 2 {
			r.roll(r.l)
		}
		r.append(r.l, batch(0, epoch, 1, 30, 1000), epoch)
	}
	r.settle(r.l)
	r.sleep(3 * lateWriteDelay)
	r.good = r.content(r.l)
	r.flip(1, epochByte, 0) // its successor's
	r.losePower()
	r.l = r.smallManager().Get(testPartition)
	r.expectRepairFrom(r.source(r.good))
}

func TestRepairOfAnotherBatchKeepsNoWrongOffset(t *testing.T) {
	s := newSummed(t, func(*summed) {})
	s.flip(1, offsetByte, 1)
	s.flip(6, recordByte, 1)
	s.expectRepairFrom(s.source(s.good))
}

func TestRepairKeepsNoBatchOfASegmentWithAWrongSum(t *testing.T) {
	r := followerCopy(t, 1, singleRecord)
	name, pos := r.locate(5, 0)
	file := bytes.Clone(r.disk.Peek(name))
	copy(file[pos:], batch(5, 0, 1, 30, 99))
	r.disk.Overwrite(name, file)
	r.inspectAll()
	if err := r.repair(r.good[:2]); !errors.Is(err, ErrNoGoodCopy) {
		t.Errorf("repair: %v", err)
	}
}

// Release 1.5.0 takes each pair with removableEntry for manifest.removable, and others for epochs.
func TestAnOlderReleaseReadsAManifestWithBatchSums(t *testing.T) {
	for _, removable := range []int64{0, 9} {
		plain := manifest{segments: make([]description, 2), epochs: []EpochEntry{{1, 0}}}
		m := plain
		m.segments, m.removable = slices.Clone(m.segments), removable
		m.segments[0].sums.batches = batchSum{record.HeaderSize, 1 << 31}
		b, before := m.marshal(testPartition), plain.marshal(testPartition)
		var added []int64
		for rest := b[len(before)-4 : len(b)-4]; len(rest) > 0; {
			v, n := binary.Varint(rest)
			added, rest = append(added, v), rest[n:]
		}
		for pair := range slices.Chunk(added, 2) {
			if pair[0] != removableEntry || added[len(added)-1] != removable {
				t.Fatalf("the manifest ends with %v", added)
			}
		}
		if got, err := parseManifest(b, testPartition); err != nil || !got.equals(&m) {
			t.Errorf("%+v: %v", got, err)
		}
	}
}

func TestAWidenedRepairKeepsNoBatchOfASegmentWithAWrongSum(t *testing.T) {
	g := &segment{repairsWhole: true, hasWrongSum: true}
	r := &repair{seg: g, ranges: []corruptRange{{from: 3, to: 4}}}
	if r.widen(func(error) {}); len(r.ranges) != 1 || r.ranges[0].why != errOtherBatches {
		t.Errorf("the ranges are %+v", r.ranges)
	}
}

func TestReadsAcceptARunOfOddEpochsOnlyIfTheSumConfirmsIt(t *testing.T) {
	const epochByte = 15
	for _, isOutdated := range []bool{true, false} {
		s := newSummed(t, func(*summed) {})
		s.reopen()
		if isOutdated {
			s.flip(5, epochByte, 4)
			s.flip(6, epochByte, 4)
			s.flip(7, epochByte, 4)
		} else { // as old versions of Kafka could leave them
			s.l.epochs.entries = append(s.l.epochs.entries, EpochEntry{s.l.LatestEpoch() + 4, 40})
		}
		r := ReadRequest{Offset: 40, MaxBytes: 1000, UpTo: 57, ForConsumer: true}
		_, first := s.read(s.l, r)
		s.sleep(time.Second)
		_, second := s.read(s.l, r)
		if !errors.Is(first, ErrCorrupt) || errors.Is(second, ErrCorrupt) != isOutdated {
			t.Errorf("outdated=%t: the reads have the errors %v and %v", isOutdated, first, second)
		}
	}
}

func TestARunOfOddEpochsOnlyDelaysACompaction(t *testing.T) {
	s := newSummed(t, func(*summed) {})
	s.l.epochs.entries = append(s.l.epochs.entries, EpochEntry{s.l.LatestEpoch() + 4, 40})
	for range 2 {
		if s.clean(s.l); s.l.rewriter.isUncleanable {
			t.Fatal("the log is uncleanable")
		}
		s.sleep(time.Second)
	}
	if s.l.cleaned == 0 || !s.l.segments.first().hasOddEpochs {
		t.Errorf("the log is compacted up to %d, and has forgotten the run", s.l.cleaned)
	}
}
