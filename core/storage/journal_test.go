package storage

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// newJournalScene has a log with flush.messages=1 in a directory whose journal is open.
func newJournalScene(t *testing.T, journalBytes int64) *crashScene {
	c := smallConfig()
	c.FlushMessages = 1
	s := &crashScene{
		node: newNode(t, 1), test: t, config: c, versions: []version{{}}, synced: 1 << 60,
		seen: map[uint64]bool{},
	}
	s.reopen = func(n *node, point int64, done func(*Log, error)) {
		o := n.options(c)
		o.RecoveryPoint, o.home = point, oneDir(n.env)[0]
		o.home.JournalBytes = journalBytes
		o.home.Disk().List(".", func(names []string, _ error) {
			o.home.replayJournal(names, func(err error) {
				if err != nil {
					t.Fatal(err)
				}
				Open(n.env, o, done)
			})
		})
	}
	s.log = s.openIn(s.node, 0)
	s.append(batch(0, 0, 1, 10, 1), 0)
	s.wait()
	return s
}

func (s *crashScene) appendEach(count int, epoch int32) {
	for range count {
		s.append(batch(0, 0, 1, 10, 1), epoch)
		s.wait()
	}
}

func (s *crashScene) isJournaled() bool {
	name := s.log.pathOf(s.log.active.base, logSuffix)
	return len(s.disk.PeekDurable(name)) < len(s.disk.Peek(name))
}

func TestJournalKeepsAcknowledgedAppendsAtEachCrashPoint(t *testing.T) {
	s := newJournalScene(t, 1450) // a file takes five frames
	s.appendEach(2, 0)
	if !s.isJournaled() {
		t.Fatal("the segment was fsynced")
	}
	s.appendEach(9, 0)
	s.do("close", s.log.home.journal.Close)
	s.report(50)
	if names := s.disk.NamesIn(JournalDir + "/"); len(names) > 0 || s.isJournaled() {
		t.Errorf("after Close the segment is not fsynced, or the journal has %v", names)
	}
}

func TestReplayBringsNoTruncatedBatchBackAtAnyCrashPoint(t *testing.T) {
	s := newJournalScene(t, 1<<20)
	s.appendEach(3, 0)
	s.truncate(2, func() {})
	s.appendEach(1, 1)
	if !s.isJournaled() {
		t.Error("the journal takes no appends after a truncation")
	}
	s.report(20)
}

func TestJournalTakesNothingAfterAnAppendThatItHasNotTaken(t *testing.T) {
	s := newJournalScene(t, 1500)
	s.log.OnFetchable(func() {}) // so that writes continue during an fsync
	for i, size := range []int{10, 600, 10} {
		s.append(batch(0, 0, 1, size, 1), 0)
		for s.log.FetchableEnd() < s.log.NextOffset() {
			s.world.Step()
		}
		if n := len(s.log.commit.journaled); n != 1 {
			t.Fatalf("after append %d the journal has %d, and should have the first", i, n)
		}
	}
	if s.wait(); s.acked != 4 {
		t.Errorf("%d appends are acknowledged", s.acked)
	}
}

// Each call of the seam that takes bytes or a name from a file must wait for the journal, and have
// it wipe those bytes.
func TestNoChangeOfASegmentLeavesItsEntries(t *testing.T) {
	const segment = "t-0/00000000000000000000.log"
	for name, change := range map[string]func(s *crashScene, d disk.Disk, done func(error)){
		"truncate": func(s *crashScene, _ disk.Disk, done func(error)) { s.log.active.file.Truncate(0, done) },
		"remove":   func(_ *crashScene, d disk.Disk, done func(error)) { d.Remove(segment, done) },
		"rename":   func(_ *crashScene, d disk.Disk, done func(error)) { d.Rename(segment, "x", done) },
		"replace": func(_ *crashScene, d disk.Disk, done func(error)) {
			d.Rename("t-0/"+partitionMetadataFile, segment, done)
		},
		"remove the log": func(_ *crashScene, d disk.Disk, done func(error)) { d.Remove("t-0", done) },
		"rename the log": func(_ *crashScene, d disk.Disk, done func(error)) { d.Rename("t-0", "u-0", done) },
	} {
		s := newJournalScene(t, 1<<20)
		s.appendEach(2, 0)
		s.must(name, func(done func(error)) { change(s, s.log.home.Disk(), done) })
		s.world.RunUntil(s.world.Now().Add(time.Minute))
		for _, file := range s.disk.Names() {
			if strings.HasPrefix(file, JournalDir) && bytes.Contains(s.disk.Peek(file), []byte(segment)) {
				t.Errorf("%s: %s still has the entries", name, file)
			}
		}
		s.must("mkdir", func(done func(error)) { s.disk.Mkdir("t-0", done) })
		s.must("create", func(done func(error)) { WriteFileAtomic(s.disk, segment, []byte("new"), done) })
		s.must("sync", func(done func(error)) { s.disk.SyncDir(".", done) })
		s.losePower()
		s.must("replay", func(done func(error)) {
			oneDir(s.env)[0].replayJournal([]string{JournalDir + "/"}, done)
		})
		if got := s.disk.Peek(segment); string(got) != "new" {
			t.Errorf("%s: the replay has written %d bytes to the new file", name, len(got))
		}
	}
}

func TestJournalWithoutSpaceLeavesTheFsyncsToTheLogs(t *testing.T) {
	s := newJournalScene(t, 1<<20)
	s.appendEach(1, 0)
	s.append(batch(0, 0, 1, 10, 1), 0)
	for len(s.log.commit.journaled) == 0 || s.disk.Changing() == 0 {
		s.world.Step()
	}
	s.disk.FailNext(simdisk.OpWrite, disk.ErrNoSpace)
	s.wait()
	s.appendEach(2, 0)
	if s.acked != 5 || s.isJournaled() || len(s.disk.NamesIn(JournalDir+"/")) > 0 {
		t.Errorf("%d appends are acknowledged; the disk has %v", s.acked, s.disk.Names())
	}
}

func TestFailedFsyncOfTheJournalAcknowledgesNothing(t *testing.T) {
	s := newJournalScene(t, 1<<20)
	s.disk.FailNext(simdisk.OpSync, disk.ErrIO)
	err := s.await("append", func(done func(error)) { _, _ = s.lead(s.log, batch(0, 0, 1, 10, 1), 0, done) })
	if err == nil || !errors.Is(s.log.home.reported, disk.ErrIO) {
		t.Errorf("the append ends with %v, and the directory got %v", err, s.log.home.reported)
	}
}

func TestReplayReportsACorruptFrameAndAppliesTheOthers(t *testing.T) {
	s := newJournalScene(t, 1<<20)
	s.appendEach(3, 0)
	s.losePower()
	name := s.disk.Names()[0] // the active file
	content := slices.Clone(s.disk.Peek(name))
	content[40] ^= 1
	s.disk.Overwrite(name, content)
	s.openIn(s.node, 0)
	isReport := func(e event.Event) bool { return e.Kind == event.FileCorrupt && strings.Contains(e.Note, name) }
	isReplay := func(e event.Event) bool { return e.Kind == event.JournalReplayed && e.Len == 2 }
	if !slices.ContainsFunc(s.events, isReport) || !slices.ContainsFunc(s.events, isReplay) {
		t.Errorf("events: %v", s.events)
	}
}

func TestJournalKeepsTheEntriesOfASegmentWhoseOwnFsyncHasFailed(t *testing.T) {
	s := newJournalScene(t, 1<<20)
	s.appendEach(2, 0)
	s.disk.ForgetFailedSyncs(true)
	s.disk.FailNext(simdisk.OpSync, disk.ErrIO)
	if s.await("fsync", s.log.syncer.syncSegments) == nil {
		t.Fatal("the fsync does not fail")
	}
	s.log.fail("sync", &DiskError{Dir: s.log.home, Op: "fsync", Err: disk.ErrIO})
	release := func(done func(error)) { s.log.home.journal.Release(s.log.dir, done) }
	if s.await("checkpoint", release) == nil {
		t.Error("a checkpoint has trusted the next fsync")
	}
	s.losePower()
	if end := s.openIn(s.node, 0).LogEndOffset(); end != 3 {
		t.Errorf("the log ends at %d, want 3", end)
	}
}
