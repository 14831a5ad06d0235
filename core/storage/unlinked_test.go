package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// withRemovals runs a test for each way to remove the active segment of a running log, and for each
// work that meets the removal first. Each call of begin returns a new scene at that point.
func withRemovals(t *testing.T, test func(t *testing.T, begin func() *tieredScene)) {
	for _, what := range []string{"segment", "files", "directory"} {
		for _, work := range []string{"write", "roll"} {
			t.Run(fmt.Sprint(what, " ", work), func(t *testing.T) {
				test(t, func() *tieredScene {
					s := describedScene(t, false)
					s.m.OnGivenUp(func(*Log) {})
					s.remove(what)
					if work == "roll" {
						s.loop.Post(func() { s.log.Roll() })
					} else {
						s.loop.Post(func() { s.log.Flush(ignoreError) })
						b := batch(s.log.next, s.log.LatestEpoch(), 1, 1, 1)
						s.loop.Post(func() { _, _ = s.log.AppendAsFollower(b, nil, ignoreError) })
					}
					return s
				})
			})
		}
	}
}

func (s *tieredScene) remove(what string) {
	switch what {
	case "segment":
		s.disk.Lose(s.log.pathOf(s.log.active.base, logSuffix))
	case "files":
		for _, name := range slices.Clone(s.disk.NamesIn(s.log.dir + "/")) {
			s.disk.Lose(name)
		}
	default:
		s.disk.Lose(s.log.dir)
	}
}

// A short log loses each election to a longer one. A log with a silent hole would win it.
func TestACrashAfterARemovalLeavesNoSilentHole(t *testing.T) {
	withRemovals(t, func(t *testing.T, begin func() *tieredScene) {
		for turns, isOver := 0, false; !isOver; turns++ {
			s := begin()
			end := s.world.Now().Add(time.Second)
			for i := 0; i < turns && !isOver; i++ {
				isOver = !s.world.Step() || s.world.Now() > end
			}
			s.loop.Kill()
			s.disk.Kill()
			hasManifest := s.disk.Peek(s.log.path(ManifestFile)) != nil
			s.mustOpen()
			if s.log = s.m.Get(testPartition); s.log == nil && isOver {
				t.Fatal("the log is lost")
			} else if s.log == nil {
				continue
			}
			s.log.SetConfig(s.config)
			if !hasManifest && strings.HasSuffix(t.Name(), "files_roll") {
				continue // the roll came first, and nothing is left of the older segments
			}
			s.wait(5 * time.Second)
			if isOver && (s.log.LogEndOffset() < 13 || len(s.log.CorruptRanges()) > 0) {
				t.Errorf("the restored log ends at %d, and lacks %v",
					s.log.LogEndOffset(), s.log.CorruptRanges())
			}
			for at := int64(1); at < s.log.LogEndOffset(); at++ {
				q := ReadRequest{Offset: at, MaxBytes: 1, UpTo: s.log.next, MinOneBatch: true}
				q.Verify = true
				got, err := s.read(s.log, q)
				if !isCorruption(err) && (len(got) == 0 || split(t, got)[0].BaseOffset() > at) {
					t.Fatalf("after %d turns the log lacks offset %d: %v", turns, at, err)
				}
			}
		}
	})
}

func TestAShutdownAfterARemovalLosesNoRecord(t *testing.T) {
	withRemovals(t, func(t *testing.T, begin func() *tieredScene) {
		for turns := 0; turns < 100; turns++ {
			s := begin()
			for range 2 + turns {
				s.world.Step()
			}
			_ = s.await("shutdown", s.m.Shutdown)
			s.losePower()
			s.mustOpen()
			if s.log = s.m.Get(testPartition); s.log == nil {
				t.Fatalf("after %d turns the log is lost", turns)
			}
			s.log.SetConfig(s.config)
			got, want := s.content(s.log), s.history[1:]
			if len(got) < len(want) || s.log.LogStartOffset() > 1 || s.log.LogEndOffset() < 13 {
				t.Fatalf("after %d turns the log has %d of %d batches", turns, len(got), len(want))
			}
		}
	})
}

// The recovery point lies before the last record, and so cannot show the loss of an only one.
func TestAnEmptiedLogWithdrawsTheCleanShutdown(t *testing.T) {
	n := newNode(t, 1)
	m := n.smallManager()
	l := n.smallLog(m)
	n.append(l, batch(0, 0, 1, 30, 1000), 0)
	l.SetHighWatermark(1)
	m.SetBrokerEpoch(7)
	n.must("shutdown", m.Shutdown)
	for _, name := range slices.Clone(n.disk.NamesIn(l.dir + "/")) {
		n.disk.Lose(name)
	}
	if epoch := n.smallManager().CleanShutdownEpoch(); epoch != -1 {
		t.Errorf("the broker claims a clean shutdown in epoch %d", epoch)
	}
}

// A start leaves an empty file for a missing segment, and only the manifest contradicts that.
func TestACrashInTheRepairOfALostSegmentLeavesNoSilentHole(t *testing.T) {
	for turns := 0; ; turns++ {
		s, isDone := describedScene(t, true), false
		r := &rotting{node: s.node, good: s.history[1:]}
		s.disk.Lose(s.log.pathOf(storyBases[3], logSuffix))
		s.restart()
		s.wait(time.Second)
		s.log.Repair(r.source(r.good), func(int, error) { isDone = true })
		for range turns {
			s.world.Step()
		}
		s.restart()
		s.wait(time.Second)
		if r.l = s.log; r.repair(r.good) != nil {
			t.Fatalf("after %d turns the repair fails", turns)
		}
		if r.expectContent(r.good); isDone {
			return
		}
	}
}

func TestALogStaysOnlineIfAnIndexIsRemovedWhileARollWritesIt(t *testing.T) {
	for turns, isOver := 0, false; !isOver; turns++ {
		s := describedScene(t, false)
		s.m.OnGivenUp(func(l *Log) { t.Errorf("after %d turns: %v", turns, l.failure) })
		s.loop.Post(func() { s.log.Roll() })
		end := s.world.Now().Add(time.Second)
		for i := 0; i < turns && !isOver; i++ {
			isOver = !s.world.Step() || s.world.Now() > end
		}
		for _, name := range slices.Clone(s.disk.NamesIn(s.log.dir + "/")) {
			if strings.HasSuffix(name, "index") || strings.HasSuffix(name, snapshotSuffix) {
				s.disk.Lose(name)
			}
		}
		s.wait(time.Second)
	}
}
