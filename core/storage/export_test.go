package storage

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

// verifyExport compares an exported segment with the history, and closes it.
func (s *tieredScene) verifyExport(x *ExportedSegment) {
	s.t.Helper()
	defer x.Log.File.Close()
	batches := s.between(x.Base, x.End)
	if !bytes.Equal(s.fileBytes(x.Log), slices.Concat(batches...)) {
		s.t.Fatalf("segment %d has other bytes than its batches", x.Base)
	}
	var epochs epochCache
	for _, b := range batches {
		epochs.assign(b.LeaderEpoch(), b.BaseOffset())
	}
	if !slices.Equal(x.Epochs, epochs.entries) || !bytes.Equal(x.ProducerSnapshot, s.snapshotOf(x.End)) {
		s.t.Fatalf("segment %d: epochs %v, want %v; or wrong producers", x.Base, x.Epochs, epochs.entries)
	}
	want, _ := decided(s.between(0, x.End), x.End)
	want = slices.DeleteFunc(want, func(t AbortedTxn) bool { return t.LastOffset < x.Base })
	got, err := parseAborted(x.TxnIndex, x.Base)
	for i := range got {
		got[i].LastStableOffset = 0
	}
	if err != nil || !slices.Equal(got, want) {
		s.t.Fatalf("segment %d: aborted %v, %v; want %v", x.Base, got, err, want)
	}
}

func TestExportHasTheFilesOfTheSegment(t *testing.T) {
	s := storyScene(t)
	x, err := s.export(0)
	if err != nil {
		t.Fatal(err)
	}
	for suffix, got := range map[string][]byte{indexSuffix: x.OffsetIndex, timeIndexSuffix: x.TimeIndex, txnIndexSuffix: x.TxnIndex} {
		if len(got) == 0 || !bytes.Equal(got, s.disk.Peek(s.log.pathOf(0, suffix))) {
			t.Errorf("%s: %x", suffix, got)
		}
	}
	if string(x.EpochCheckpoint) != "0\n1\n0 0\n" || x.End != 5 || x.MaxTimestamp != s.history[0].MaxTimestamp() {
		t.Errorf("%+v", x)
	}
	s.verifyExport(x)
}

func TestExportNeedsNoIndexOrSnapshotFile(t *testing.T) {
	s := storyScene(t)
	s.must("shutdown", s.m.Shutdown)
	s.crash()
	for _, base := range storyBases {
		for _, suffix := range []string{indexSuffix, timeIndexSuffix, snapshotSuffix} {
			s.disk.Lose(s.log.pathOf(base, suffix))
		}
	}
	x, err := s.export(7)
	if err != nil || string(x.EpochCheckpoint) != "0\n3\n0 0\n2 5\n4 7\n" {
		t.Fatalf("%+v, %v", x, err)
	}
	s.verifyExport(x)
}

func TestExportRejectsASegmentThatIsNotAsItWas(t *testing.T) {
	for name, c := range map[string]struct {
		base      int64
		meanwhile func(*tieredScene)
	}{
		"active":    {10, func(*tieredScene) {}},
		"no base":   {3, func(*tieredScene) {}},
		"truncated": {7, func(s *tieredScene) { s.log.TruncateTo(8, func(error) {}) }},
		"expired":   {0, func(s *tieredScene) { s.log.AdvanceLogStart(6); s.log.DeleteOldSegments(func(error) {}) }},
	} {
		s := storyScene(t)
		err := s.await(name, func(done func(error)) {
			s.log.Export(c.base, func(_ *ExportedSegment, err error) { done(err) })
			c.meanwhile(s)
		})
		if err != ErrTruncated || !s.log.IsOnline() {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestExportRejectsCorruptBatches(t *testing.T) {
	for name, pos := range map[string]int64{"record": 200, "base offset": 6, "length": 9, "epoch": 15} {
		s := storyScene(t)
		s.disk.CorruptBit(s.log.pathOf(5, logSuffix), pos, 1)
		if _, err := s.export(5); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSegmentEpochsBeginAtTheBase(t *testing.T) {
	type e = []EpochEntry
	for name, c := range map[string]struct{ known, ofBatches, want e }{
		"earlier epochs":      {e{{1, 0}, {2, 5}, {3, 12}}, e{{2, 10}, {3, 12}}, e{{2, 10}, {3, 12}}},
		"below the log start": {e{{3, 12}}, e{{2, 10}, {3, 12}}, e{{2, 10}, {3, 12}}},
		"compacted away":      {e{{2, 5}, {3, 12}, {4, 14}}, e{{2, 10}, {4, 12}}, e{{2, 10}, {3, 12}, {4, 14}}},
		"moved up by Kafka":   {e{{2, 17}, {3, 19}}, e{{1, 10}, {2, 15}, {3, 19}}, e{{1, 10}, {2, 15}, {3, 19}}},
		"legacy messages":     {nil, nil, e{{0, 10}}},
	} {
		if got := segmentEpochs(c.known, c.ofBatches, 10); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v", name, got)
		}
	}
}
