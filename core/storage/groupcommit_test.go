package storage

import (
	"errors"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// syncingLog has flush.messages=1, and fsyncs that take far longer than writes.
type syncingLog struct {
	*node
	log     *Log
	results map[int64]error // of the appends that ended, by offset
}

func newSyncingLog(t *testing.T) *syncingLog {
	n := newNode(t, 1)
	fsync := simdisk.Range{Min: time.Second, Max: time.Second}
	n.disk = simdisk.New(n.loop, 1, simdisk.Options{SyncDelay: fsync})
	n.env.Disk = n.disk
	n.env.Disk = NewPatientDisk(n.env, nil)
	c := DefaultLogConfig()
	c.FlushMessages = 1
	s := &syncingLog{node: n, log: n.open(n.options(c)), results: map[int64]error{}}
	s.log.OnFetchable(func() {})
	s.append(s.log, batch(0, 0, 1, 10, 1), 0)
	return s
}

// write appends a record and runs until it is in the file.
func (s *syncingLog) write() {
	at := s.log.NextOffset()
	_, err := s.lead(s.log, batch(0, 0, 1, 10, 1), 0, func(err error) { s.results[at] = err })
	if err != nil {
		s.t.Fatalf("append: %v", err)
	}
	s.until(func() bool { return s.log.FetchableEnd() > at })
}

func (s *syncingLog) until(holds func() bool) {
	s.t.Helper()
	for !holds() {
		if !s.world.Step() {
			s.t.Fatalf("nothing is under way; the appends ended with %v", s.results)
		}
	}
}

func (s *syncingLog) durable() int {
	return len(split(s.t, s.disk.PeekDurable(s.log.path(fileName(0, logSuffix)))))
}

func TestFsyncEndsOnlyTheAppendsBeforeIt(t *testing.T) {
	s := newSyncingLog(t)
	s.write()
	s.write()
	s.write()
	b, err := s.read(s.log, ReadRequest{Offset: 1, MaxBytes: 1 << 20, UpTo: s.log.FetchableEnd()})
	if err != nil || len(split(t, b)) != 3 || s.log.LogEndOffset() != 1 {
		t.Fatalf("during the fsync: read %d bytes, %v; log end offset %d", len(b), err, s.log.LogEndOffset())
	}
	for _, want := range []int{1, 3} {
		before := len(s.results)
		s.until(func() bool { return len(s.results) > before })
		if len(s.results) != want || s.durable() != 1+want {
			t.Errorf("%d appends ended, want %d; %d batches are durable", len(s.results), want, s.durable())
		}
	}
}

func TestFsyncDoesNotCoverWhatReplacesTruncatedRecords(t *testing.T) {
	s := newSyncingLog(t)
	s.write()
	s.write()
	s.log.TruncateTo(1, func(error) {})
	s.until(func() bool { return len(s.results) == 2 })
	if !errors.Is(s.results[1], ErrTruncated) || s.log.FetchableEnd() != 1 {
		t.Errorf("the appends ended with %v; followers may fetch up to %d", s.results, s.log.FetchableEnd())
	}
	s.write()
	if s.log.LogEndOffset() != 1 || s.durable() != 1 {
		t.Errorf("log end offset %d with %d durable batches", s.log.LogEndOffset(), s.durable())
	}
	s.until(func() bool { return s.log.LogEndOffset() == 2 })
	if s.durable() != 2 {
		t.Errorf("%d batches are durable, want 2", s.durable())
	}
}

func TestFailedFsyncFailsTheAppendsWrittenDuringIt(t *testing.T) {
	s := newSyncingLog(t)
	s.disk.FailNext(simdisk.OpSync, disk.ErrIO)
	s.write()
	s.write()
	s.until(func() bool { return len(s.results) == 2 })
	if !errors.Is(s.results[1], ErrOffline) || !errors.Is(s.results[2], ErrOffline) {
		t.Errorf("the appends ended with %v", s.results)
	}
}

func TestCloseWaitsForBothFsyncs(t *testing.T) {
	s := newSyncingLog(t)
	s.write()
	s.write()
	s.must("close", s.log.Close)
	if len(s.results) != 2 || s.results[1] != nil || s.results[2] != nil || s.durable() != 3 {
		t.Errorf("the appends ended with %v; %d batches are durable", s.results, s.durable())
	}
}

func TestFullDiskTakesBackNothingThatFollowersMayHave(t *testing.T) {
	s := newSyncingLog(t)
	s.write()
	s.disk.SetCapacity(s.disk.Used())
	_, err := s.lead(s.log, batch(0, 0, 1, 10, 1), 0, func(err error) { s.results[2] = err })
	if err != nil {
		t.Fatal(err)
	}
	s.until(s.log.IsFull)
	s.log.DropUnwritten()
	s.until(func() bool { return len(s.results) == 2 })
	if s.results[1] != nil || !errors.Is(s.results[2], ErrTruncated) || s.log.NextOffset() != 2 {
		t.Errorf("the appends ended with %v, and the next offset is %d", s.results, s.log.NextOffset())
	}
}
