package storage

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

// checkpointedScene is storyScene with the log start 8, which is in the middle of a segment. The
// checkpoints have that start and the manifest's generation.
func checkpointedScene(t *testing.T, isTiered bool) *tieredScene {
	s := storyScene(t)
	if !isTiered {
		s.hasTier, s.config.Tiered = false, false
		s.must("shutdown", s.m.Shutdown)
		s.restart()
		s.commit()
	}
	s.log.AdvanceLogStart(8)
	s.offload(7)
	s.wait(3 * lateWriteDelay)
	s.must("checkpoint", s.m.Checkpoint)
	return s
}

// forEachEmptying runs a test for each way to remove all segments of a checkpointedScene.
func forEachEmptying(t *testing.T, test func(*testing.T, *tieredScene, func(done func(error)))) {
	restore := func(s *tieredScene, logStart int64, done func(error)) {
		state := BareRemoteState()
		state.LogStart, state.End = logStart, 24
		state.EpochCheckpoint = marshalEpochs([]EpochEntry{{0, 0}, {9, 4}})
		if err := s.log.StartAfterRemote(state, done); err != nil {
			s.t.Fatalf("%v", err)
		}
	}
	below := func(s *tieredScene, done func(error)) { s.log.TruncateTo(6, done) }
	above := func(s *tieredScene, done func(error)) { s.log.TruncateFullyAndStartAt(20, done) }
	for _, c := range []struct {
		name     string
		isTiered bool
		start    func(*tieredScene, func(error))
	}{
		{"below the start", false, below},
		{"above the end", false, above},
		{"tiered below the start", true, below},
		{"tiered above the end", true, above},
		{"restore", true, func(s *tieredScene, done func(error)) { restore(s, 6, done) }},
		{"truncate and restore", true, func(s *tieredScene, done func(error)) {
			s.log.TruncateTo(6, func(error) {})
			restore(s, 5, done)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := checkpointedScene(t, c.isTiered)
			test(t, s, func(done func(error)) { c.start(s, done) })
		})
	}
}

func expectNoReport(n *node, l *Log) {
	n.t.Helper()
	if n.count(event.FileCorrupt) > 0 || l.IsStartInDoubt() {
		n.t.Fatalf("start in doubt: %t; events: %+v", l.IsStartInDoubt(), n.events)
	}
}

func TestEveryCrashStateOfAnEmptyingReportsNoFile(t *testing.T) {
	forEachEmptying(t, func(_ *testing.T, s *tieredScene, start func(done func(error))) {
		s.eachCrash(start, expectNoReport)
	})
}

// Only the old epochs show the leader that the old log start belongs to a diverged log.
func TestEveryCrashStateOfAnEmptyingHasAHigherStartOnlyWithItsEpochs(t *testing.T) {
	forEachEmptying(t, func(t *testing.T, s *tieredScene, start func(done func(error))) {
		old := s.log.EpochAt(7)
		s.eachCrash(start, func(_ *node, l *Log) {
			if at := l.LogStartOffset(); at > s.log.LogStartOffset() && l.EpochAt(at-1) != old {
				t.Fatalf("the log starts at %d with the epochs %v", at, l.Epochs())
			}
		})
	})
}

func TestEveryCrashStateOfADeletionOnAFullDiskReportsNoFile(t *testing.T) {
	s := checkpointedScene(t, true)
	s.configure(func(c *LogConfig) { c.RetentionBytes = 0 })
	s.eachCrash(func(done func(error)) {
		r, gone := &s.log.retention, []*segment{s.log.segments.first()}
		r.deleteAtOnce(r.dropOldest(gone), gone, done)
	}, expectNoReport)
}

func TestAWithdrawnManifestDoesNotExcuseTheLossOfTheNextOne(t *testing.T) {
	s := checkpointedScene(t, true)
	s.must("empty", func(done func(error)) { s.log.TruncateFullyAndStartAt(20, done) })
	s.must("shutdown", s.m.Shutdown)
	if slices.Contains(s.disk.Names(), s.log.path(nextManifestFile)) {
		t.Errorf("files: %v", s.disk.Names())
	}
	s.disk.Lose(s.log.path(ManifestFile))
	if s.restart(); !s.log.IsStartInDoubt() {
		t.Error("the start is not in doubt")
	}
}
