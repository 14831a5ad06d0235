package storage

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
)

func TestPowerLossAfterDeleteRecordsKeepsTheProducersOfTheLogsEnd(t *testing.T) {
	for _, pause := range []time.Duration{0, time.Second} {
		n := newNode(t, 1)
		m := n.smallManager()
		l := n.smallLog(m)
		n.append(l, producerBatch(0, 0, 2, 10, n.loop.UnixMilli(), 7, 0, 0), 0)
		n.wait(2 * lateWriteDelay)
		want := l.Producers()
		l.SetHighWatermark(2)
		l.AdvanceLogStart(2)
		if start := l.saved().logStart; start != 0 {
			t.Errorf("a checkpoint would have the log start %d before the fsync", start)
		}
		if pause > 0 {
			n.wait(pause)
		}
		n.must("checkpoint", m.Checkpoint)
		n.losePower()
		l = n.smallManager().Get(testPartition)
		if got := l.Producers(); l.LogEndOffset() > 0 && !reflect.DeepEqual(got, want) {
			t.Errorf("after %v: the log ends at %d with the producers %+v",
				pause, l.LogEndOffset(), got)
		}
		if pause > 0 && l.LogStartOffset() != 2 {
			t.Errorf("after %v: the log starts at %d", pause, l.LogStartOffset())
		}
	}
}

func TestSaveLogStartWaitsForTheBatchesBelowIt(t *testing.T) {
	s := storyScene(t)
	s.add(s.inTxn(3))
	end, want := s.log.LogEndOffset(), s.log.Producers()
	s.log.SetHighWatermark(end)
	s.log.AdvanceLogStart(end)
	s.must("save", s.log.SaveLogStart)
	s.crash()
	if got := s.log.Producers(); s.log.LogStartOffset() != end || !reflect.DeepEqual(got, want) {
		t.Errorf("the log starts at %d of %d with the producers %+v",
			s.log.LogStartOffset(), end, got)
	}
}

// startScene has a log with four records, of which only the first is fsynced.
type startScene struct {
	*node
	m       *Manager
	log     *Log
	counter *syncCounter
	reports int // of a failed directory
}

func newStartScene(t *testing.T) *startScene {
	s := &startScene{node: newNode(t, 1)}
	s.counter = &syncCounter{Disk: s.env.Disk}
	s.env.Disk = s.counter
	s.patient()
	s.m = s.smallManager()
	s.m.OnDirFailure(func(d *LogDir, err error) { s.reports++; s.m.Fail(d, err) })
	s.log = s.smallLog(s.m)
	s.add()
	s.must("flush", s.log.Flush)
	s.wait(2 * lateWriteDelay)
	for range 3 {
		s.add()
	}
	s.counter.syncs = 0
	return s
}

// add appends and commits a record.
func (s *startScene) add() {
	s.append(s.log, batch(0, 0, 1, 10, s.loop.UnixMilli()), 0)
	s.log.SetHighWatermark(s.log.LogEndOffset())
}

func (s *startScene) addReserve() {
	s.disk.SetSize(4 << 20)
	if s.keepReserve(s.env.Disk.(*PatientDisk)); s.reserveSize() <= 0 {
		s.t.Fatalf("the disk has no reserve")
	}
}

// save calls SaveLogStart, and returns where its results are collected.
func (s *startScene) save() *[]error {
	var results []error
	s.log.SaveLogStart(func(err error) { results = append(results, err) })
	return &results
}

// idle lets ten seconds pass, and fails if they take many turns.
func (s *startScene) idle() {
	s.t.Helper()
	isOver := false
	s.loop.AfterFunc(10*time.Second, func() { isOver = true })
	for turns := 0; !isOver && s.world.Step(); turns++ {
		if turns > 500 {
			s.t.Fatalf("the log is busy after %d fsyncs", s.counter.syncs)
		}
	}
}

func (s *startScene) expect(syncs int, start int64) {
	s.t.Helper()
	if got := s.log.saved().logStart; s.counter.syncs != syncs || got != start {
		s.t.Fatalf("%d fsyncs and the log start %d for a checkpoint, want %d and %d",
			s.counter.syncs, got, syncs, start)
	}
}

func (s *startScene) expectOnce(results *[]error, want error) {
	s.t.Helper()
	if len(*results) != 1 || !errors.Is((*results)[0], want) {
		s.t.Fatalf("SaveLogStart ended with %v, want once with %v", *results, want)
	}
}

func (s *startScene) expectAfterPowerLoss(start int64) {
	s.t.Helper()
	s.losePower()
	s.m = s.smallManager()
	if s.log = s.m.Get(testPartition); s.log.LogStartOffset() != start {
		s.t.Fatalf("the log starts at %d after a power loss, want %d", s.log.LogStartOffset(), start)
	}
}

func TestLogStartIsSyncedOnAFullDisk(t *testing.T) {
	for _, hasReserve := range []bool{false, true} {
		s := newStartScene(t)
		if hasReserve {
			s.addReserve()
		}
		s.fill()
		s.lead(s.log, batch(0, 0, 1, 500, 1), 0, nil) // waits for space
		if s.idle(); !s.log.IsFull() {
			t.Fatal("the disk is not full")
		}
		s.counter.syncs = 0
		s.log.AdvanceLogStart(4)
		s.idle()
		s.expect(1, 4)
		results := s.save()
		s.idle()
		s.disk.SetCapacity(0)
		s.idle()
		s.expectOnce(results, nil)
		s.expectAfterPowerLoss(4)
	}
}

func TestLogStartIsSyncedAfterARollThatWaitsForSpace(t *testing.T) {
	s := newStartScene(t)
	s.log.roller.roll()
	s.must("roll", s.log.pipeline.await)
	s.fill() // before the old segment has its indexes
	s.log.AdvanceLogStart(4)
	results := s.save()
	if s.idle(); !s.log.IsFull() || len(*results) > 0 {
		t.Fatalf("full %t, SaveLogStart ended with %v", s.log.IsFull(), *results)
	}
	s.disk.SetCapacity(0)
	s.idle()
	s.expectOnce(results, nil)
	s.expectAfterPowerLoss(4)
}

func TestAFailedSyncOfTheLogStartIsNotRepeated(t *testing.T) {
	for _, cause := range []error{disk.ErrIO, disk.ErrNoSpace} {
		s := newStartScene(t)
		s.disk.FailSyncs(cause)
		s.log.AdvanceLogStart(3)
		s.idle()
		s.log.AdvanceLogStart(4)
		s.idle()
		if s.expect(1, 1); s.reports != 1 || s.log.syncer.syncingStart {
			t.Fatalf("%v: %d reports, still syncing %t", cause, s.reports, s.log.syncer.syncingStart)
		}
		s.disk.FailSyncs(nil)
		s.expectAfterPowerLoss(0)
		s.add()
		s.log.AdvanceLogStart(2)
		s.idle()
		s.must("checkpoint", s.m.Checkpoint)
		s.expectAfterPowerLoss(2)
	}
}

func TestSaveLogStartEndsOnceIfTheSyncFails(t *testing.T) {
	s := newStartScene(t)
	s.disk.FailSyncs(disk.ErrIO)
	s.log.AdvanceLogStart(4)
	results := s.save()
	s.idle()
	s.expectOnce(results, ErrOffline)
}

func TestLogStartFollowsAHangingSync(t *testing.T) {
	s := newStartScene(t)
	s.disk.Freeze()
	for start := int64(2); start <= 4; start++ {
		s.log.AdvanceLogStart(start)
		s.idle()
		s.expect(1, 1)
	}
	results := s.save()
	if s.idle(); len(*results) > 0 {
		t.Fatalf("SaveLogStart ended with %v before the fsync", *results)
	}
	s.disk.Thaw()
	s.idle()
	s.expectOnce(results, nil)
	s.expectAfterPowerLoss(4)
}

func TestLogStartIsSyncedAgainAfterATruncationDuringItsSync(t *testing.T) {
	s := newStartScene(t)
	s.disk.Freeze()
	s.log.AdvanceLogStart(2)
	s.idle()
	s.log.TruncateTo(3, ignoreError)
	s.disk.Thaw()
	s.idle()
	s.must("checkpoint", s.m.Checkpoint)
	s.expectAfterPowerLoss(2)
}

func TestALogCanEndWhileTheSyncOfItsStartHangs(t *testing.T) {
	for name, end := range map[string]func(s *startScene, done func(error)){
		"shutdown": func(s *startScene, done func(error)) { s.m.Shutdown(done) },
		"delete":   func(s *startScene, done func(error)) { s.m.Delete(testPartition, done) },
		"fail": func(s *startScene, done func(error)) {
			s.m.Fail(s.m.Dirs()[0], disk.ErrIO)
			done(nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStartScene(t)
			s.disk.Freeze()
			s.log.AdvanceLogStart(4)
			results := s.save()
			s.idle()
			var ends []error
			end(s, func(err error) { ends = append(ends, err) })
			s.idle()
			s.disk.Thaw()
			if s.idle(); len(ends) != 1 || ends[0] != nil || s.reports > 0 {
				t.Fatalf("ended with %v and %d reports", ends, s.reports)
			}
			if s.expectOnce(results, ErrOffline); name == "shutdown" {
				s.expectAfterPowerLoss(4)
			}
		})
	}
}

func TestSaveLogStartSharesTheSyncOfTheLogStart(t *testing.T) {
	var syncs [2]int
	for i, pause := range []time.Duration{time.Second, 0} {
		s := newStartScene(t)
		s.log.AdvanceLogStart(4)
		if pause > 0 {
			s.wait(pause)
		}
		s.must("save", s.log.SaveLogStart)
		syncs[i] = s.counter.syncs
		s.expectAfterPowerLoss(4)
	}
	if syncs[0] != syncs[1] {
		t.Errorf("%d fsyncs with a pause before SaveLogStart, and %d without", syncs[0], syncs[1])
	}
}

// The deletion of remote segments waits for SaveLogStart.
func TestSaveLogStartDoesNotWaitForAnAppendThatFindsNoSpace(t *testing.T) {
	s := newStartScene(t)
	s.addReserve()
	s.fill()
	s.lead(s.log, batch(0, 0, 1, 500, 1), 0, nil)
	s.idle()
	s.log.AdvanceLogStart(4)
	results := s.save()
	if s.idle(); !s.log.IsFull() {
		t.Fatal("the disk is not full")
	}
	s.expectOnce(results, nil)
}

func TestSaveLogStartEndsWhileTheLogStartKeepsMoving(t *testing.T) {
	s := newStartScene(t)
	s.log.AdvanceLogStart(4)
	results := s.save()
	for i := 0; i < 2000 && len(*results) == 0; i++ {
		s.add()
		s.log.AdvanceLogStart(s.log.LogEndOffset())
	}
	s.expectOnce(results, nil)
	s.losePower()
	if start := s.smallManager().Get(testPartition).LogStartOffset(); start < 4 {
		t.Errorf("the log starts at %d after a power loss", start)
	}
}
