package storage

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
)

func TestLocalRetentionDeletesOnlyCopiedSegmentsAndKeepsTheLogStart(t *testing.T) {
	s := storyScene(t)
	for _, c := range []struct{ copied, local int64 }{{0, 0}, {4, 0}, {5, 5}, {9, 7}, {11, 10}} {
		s.offload(c.copied)
		s.expect(0, c.local, 11)
		if got := s.segmentsOf()[0]; got != c.local {
			t.Errorf("copied up to %d: the first file begins at %d", c.copied, got)
		}
	}
	if s.count(event.LocalStartMoved) != 3 || s.count(event.LogStartMoved) != 0 {
		t.Errorf("events: %v", s.events)
	}
}

func TestLocalRetentionKeepsWhatItsLimitsAskFor(t *testing.T) {
	s := storyScene(t)
	all := s.log.Segments()
	s.configure(func(c *LogConfig) { c.LocalRetentionBytes = -1 })
	s.offload(11)
	s.expect(0, 0, 11)
	s.configure(func(c *LogConfig) { c.LocalRetentionBytes = all[3].Size + all[4].Size })
	s.offload(11)
	s.expect(0, 7, 11)
}

func TestAnIdleActiveSegmentIsRolledSoThatItCanBeCopied(t *testing.T) {
	s := storyScene(t)
	s.configure(func(c *LogConfig) { c.LocalRetentionBytes, c.LocalRetentionMs = -1, 60_000 })
	s.offload(10)
	s.expect(0, 0, 11)
	s.wait(2 * time.Minute)
	s.offload(10)
	s.settle(s.log)
	if all := s.log.Segments(); len(all) != 2 || all[0].End != 11 || !all[0].Settled || all[1].Settled {
		t.Fatalf("segments %+v", all)
	}
	s.offload(11)
	s.crash()
	s.expect(0, 11, 11)
}

func TestTotalRetentionAppliesOnlyWhileNothingIsOnlyRemote(t *testing.T) {
	s := storyScene(t)
	s.offload(5)
	s.configure(func(c *LogConfig) { c.RetentionBytes = 1 })
	s.offload(5)
	s.expect(0, 5, 11)
	s.log.AdvanceLogStart(5)
	s.offload(5)
	s.expect(10, 10, 11)
	s.crash() // the log start is durable before the files go
	s.expect(10, 10, 11)
}

func TestLocalRetentionWritesAMissingOrCorruptSnapshotFirst(t *testing.T) {
	s := storyScene(t)
	s.disk.Lose(s.log.pathOf(5, snapshotSuffix))
	s.disk.Lose(s.log.pathOf(6, snapshotSuffix))
	s.write(s.log.pathOf(7, snapshotSuffix), []byte("torn"))
	s.must("sync", func(done func(error)) { s.disk.SyncDir("t-0", done) })
	s.log.SetCopiedUpTo(7)
	found := s.eachCrash(s.log.DeleteOldSegments, s.verify)
	for _, local := range storyBases[:4] {
		if found[[3]int64{0, local, 11}] == 0 || len(found) != 4 {
			t.Fatalf("crash states: %v", found)
		}
	}
}

func TestLocalRetentionDecidesAgainAfterItHasWaited(t *testing.T) {
	s := storyScene(t)
	s.log.SetCopiedUpTo(10)
	s.must("retention", func(done func(error)) {
		s.log.DeleteOldSegments(done)
		s.log.SetCopiedUpTo(5)
	})
	s.expect(0, 5, 11)
}

// An error would take the log directory offline.
func TestClosingALogDuringLocalRetentionIsNoError(t *testing.T) {
	s := storyScene(t)
	s.log.SetCopiedUpTo(10)
	s.must("retention", func(done func(error)) {
		s.log.DeleteOldSegments(done)
		s.log.Close(func(error) {})
	})
}

func TestAFullDiskDeletesCopiedSegmentsRegardlessOfLocalRetention(t *testing.T) {
	s := storyScene(t)
	s.configure(func(c *LogConfig) { c.LocalRetentionBytes = -1 })
	s.fill()
	written := false
	b := batch(11, s.epoch, 1, 100, 1)
	s.history = append(s.history, b)
	if _, err := s.log.AppendAsFollower(bytes.Clone(b), nil, func(err error) { written = err == nil }); err != nil {
		t.Fatal(err)
	}
	s.wait(3 * time.Second)
	if written || !s.log.IsFull() {
		t.Fatal("the disk is not full")
	}
	s.offload(7)
	s.run("the append", &written)
	s.expect(0, 7, 12)
}

func TestARestartKeepsTheLogStartAndTheEpochs(t *testing.T) {
	s := storyScene(t)
	s.log.AdvanceLogStart(2)
	s.offload(10)
	for range 2 { // the second finds what the first has left before it knew the configuration
		s.crash()
		s.expect(2, 10, 11)
		s.must("checkpoint", s.m.Checkpoint)
	}
	s.must("shutdown", s.m.Shutdown)
	s.crash()
	s.log.SetConfig(s.config)
	s.expect(2, 10, 11)
	if got := string(s.disk.Peek(logStartFile)); got != "0\n2\nt 0 2\n#checksum 0 2812239403\n" {
		t.Errorf("checkpoint %q", got)
	}
}

// Kafka writes an entry for every tiered log, also for log start 0, and reads a missing one as 0.
func TestALogStartCheckpointWithoutTheLogLosesNoRemoteRecords(t *testing.T) {
	for _, content := range []string{"0\n1\nt 0 0\n", "0\n0\n", "", "garbage"} {
		s := storyScene(t)
		s.offload(10)
		s.write(logStartFile, []byte(content))
		s.crash()
		s.log.SetConfig(s.config)
		s.expect(0, 10, 11)
	}
}

func TestALostEpochCheckpointAndManifestLeaveTheRemoteEpochsUnknown(t *testing.T) {
	s := storyScene(t)
	s.offload(7)
	s.write(s.log.path(epochFile), []byte("garbage"))
	s.disk.Lose(s.log.path(ManifestFile))
	s.crash()
	if l := s.log; l.LogStartOffset() != 0 || l.EpochAt(6) != -1 || l.EpochAt(7) != 4 {
		t.Errorf("log start %d, epochs %v", l.LogStartOffset(), l.Epochs())
	}
}

func TestTheManifestRestoresTheRemoteEpochs(t *testing.T) {
	s := storyScene(t)
	s.offload(7)
	want := s.log.Epochs()
	s.must("checkpoint", s.m.Checkpoint)
	s.write(s.log.path(epochFile), []byte("garbage"))
	s.crash()
	if got := s.log.Epochs(); !slices.Equal(got, want) {
		t.Errorf("epochs %v, want %v", got, want)
	}
}

func TestARecoveryThatDistrustsTheEpochsKeepsTheRemoteOnes(t *testing.T) {
	s := storyScene(t)
	s.offload(7)
	s.must("close", s.log.Close)
	plan := buggify.NewPlan([]buggify.Armed{{Site: buggify.DistrustEpochs, OneIn: 1}})
	plan.Switch(true)
	s.env.Disk, s.env.Buggify = s.disk, plan.Sites(s.env.Rand)
	o := s.options(s.config)
	o.TopicID = [16]byte{}
	s.log = s.node.open(o)
	s.expect(0, 7, 11)
	if s.env.Buggify.Hits(buggify.DistrustEpochs) != 1 {
		t.Error("the recovery trusted the epochs")
	}
}

func TestALogThatIsNotTieredStartsAtItsFirstSegment(t *testing.T) {
	s := storyScene(t)
	s.offload(7)
	s.crash()
	s.configure(func(c *LogConfig) { c.Tiered = false })
	s.expect(7, 7, 11)
	if last := s.events[len(s.events)-1]; last.Kind != event.LogStartMoved || last.Offset != 7 {
		t.Errorf("last event %+v", last)
	}
	s.hasTier = false
	s.crash()
	if start := s.log.LogStartOffset(); start != 7 {
		t.Errorf("without tiered storage the log opens at %d", start)
	}
}

func TestANewTopicDoesNotGetTheLogStartOfADeletedOne(t *testing.T) {
	s := storyScene(t)
	s.log.AdvanceLogStart(7)
	s.must("save", s.log.SaveLogStart)
	s.must("delete", func(done func(error)) { s.m.Delete(testPartition, done) })
	s.create(s.dirs[0], testPartition, 2)
	s.crash()
	s.expect(0, 0, 0)
}

func TestALogThatWasSetAsideKeepsItsRemotePart(t *testing.T) {
	s := storyScene(t)
	s.log.AdvanceLogStart(2)
	s.offload(7)
	s.must("set aside", func(done func(error)) { s.m.SetAside(testPartition, done) })
	s.crash()
	s.must("take back", func(done func(error)) {
		s.m.Create(s.dirs[0], testPartition, [16]byte{1}, s.config, func(l *Log, err error) { s.log = l; done(err) })
	})
	s.expect(2, 7, 11)
}

func TestSearchesByTimeCoverOnlyTheDisk(t *testing.T) {
	s := storyScene(t)
	s.offload(6)
	var newest int64
	s.must("search", func(done func(error)) {
		s.log.MaxTimestampOffset(11, func(offset, _ int64, _ int32, err error) { newest = offset; done(err) })
	})
	if first := s.search(s.log, 0); first != 6 || newest != 10 {
		t.Errorf("the first record is at %d, the newest at %d", first, newest)
	}
}

func TestEveryCrashStateOfATruncationToTheLocalStartKeepsTheRemotePart(t *testing.T) {
	s := storyScene(t)
	s.offload(7)
	found := s.eachCrash(func(done func(error)) { s.log.TruncateTo(7, done) }, s.verify)
	for offsets := range found {
		if offsets[0] != 0 || offsets[1] != 7 || found[[3]int64{0, 7, 7}] == 0 {
			t.Fatalf("crash states: %v", found)
		}
	}
	s.expect(0, 7, 7)
}

func TestATruncationBelowTheLocalStartRestartsAtTheLogStart(t *testing.T) {
	for offset, want := range map[int64]int64{6: 5, 1: 1} {
		s := storyScene(t)
		s.log.AdvanceLogStart(5)
		s.offload(7)
		s.eachCrash(func(done func(error)) { s.log.TruncateTo(offset, done) }, s.verify)
		s.expect(want, want, want)
		s.crash()
		s.expect(want, want, want)
	}
}

func TestEveryCrashStateOfStartAfterRemoteIsConsistent(t *testing.T) {
	s := storyScene(t)
	s.offload(7)
	s.must("checkpoint", s.m.Checkpoint)
	for i := range int64(4) { // the leader's records
		s.history = append(s.history, batch(11+i, 5+int32(i), 1, 10, 1))
	}
	found := s.eachCrash(func(done func(error)) {
		if err := s.log.StartAfterRemote(s.stateAt(6, 14), done); err != nil {
			t.Fatal(err)
		}
		s.m.Checkpoint(func(error) {}) // must not describe the old files by the new offsets
	}, s.verify)
	for _, offsets := range [][3]int64{{0, 7, 11}, {0, 7, 10}, {0, 0, 0}, {6, 6, 6}, {6, 14, 14}} {
		if found[offsets] == 0 || len(found) != 5 {
			t.Fatalf("crash states: %v", found)
		}
	}
	s.expect(6, 14, 14)
	events := s.events[len(s.events)-2:]
	if events[0].Kind != event.Truncated || events[0].Offset != 14 || events[1].Offset != 6 || s.log.LatestEpoch() != 7 {
		t.Errorf("events %+v, epochs %v", events, s.log.Epochs())
	}
	s.history, s.epoch = s.between(0, 14), 9
	s.add(marker(1, 0, false))
	s.commit()
	s.crash()
	s.expect(6, 14, 15)
}

func TestStartAfterRemoteRejectsCorruptState(t *testing.T) {
	s := storyScene(t)
	for name, damage := range map[string]func(*RemoteState){
		"snapshot":          func(r *RemoteState) { r.ProducerSnapshot[20] ^= 1 },
		"no snapshot":       func(r *RemoteState) { r.ProducerSnapshot = nil },
		"later snapshot":    func(r *RemoteState) { r.ProducerSnapshot = s.snapshotOf(11) },
		"epochs":            func(r *RemoteState) { r.EpochCheckpoint = []byte("0\n2\n0 0\n") },
		"start above end":   func(r *RemoteState) { r.LogStart = 8 },
		"repeated producer": func(r *RemoteState) { r.ProducerSnapshot = marshalSnapshot(make([]ProducerState, 2)) },
	} {
		state := s.stateAt(0, 7)
		damage(&state)
		if err := s.log.StartAfterRemote(state, nil); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
		s.expect(0, 0, 11)
	}
}

func TestEveryCrashStateOfATieredSwapKeepsTheRemotePart(t *testing.T) {
	s := storyScene(t)
	s.offload(5)
	s.copyToFuture(5, 11)
	s.offload(6)
	s.log.SetCopiedUpTo(11)
	found := s.eachCrash(func(done func(error)) { s.log = s.m.Swap(testPartition, done) }, s.verify)
	if len(found) != 2 || found[[3]int64{0, 6, 11}] == 0 || found[[3]int64{0, 5, 11}] == 0 {
		t.Errorf("crash states: %v", found)
	}
	s.expect(0, 6, 11)
	if !slices.ContainsFunc(s.log.Segments(), func(g SegmentInfo) bool { return g.Base == 5 }) {
		t.Fatalf("the local start is not within a segment: %+v", s.log.Segments())
	}
	s.roll(s.log)
	s.add(batch(0, 0, 1, 10, 1))
	s.must("retention", s.log.DeleteOldSegments) // by the copied offset of the old log
	s.expect(0, 11, 12)
}

func TestASegmentThatIsTruncatedAndFilledAgainIsYoung(t *testing.T) {
	s := newTieredScene(t)
	s.configure(func(c *LogConfig) { c.LocalRetentionBytes, c.LocalRetentionMs = -1, 60_000 })
	add := func() { s.add(batch(0, 0, 1, 300, s.loop.UnixMilli())) }
	add()
	add()
	s.offload(0)
	s.wait(50 * time.Second)
	s.log.TruncateTo(s.log.NextOffset()-1, func(error) {})
	s.settle(s.log)
	add()
	if age := s.log.retention.localAgeMs(s.log.active, 0); age > 10_000 {
		t.Errorf("the segment is %d ms old", age)
	}
}

func TestAReplayWithoutTheSnapshotAtTheLocalStartMarksTheLog(t *testing.T) {
	for _, isLost := range []bool{false, true} {
		s := storyScene(t)
		if s.offload(10); isLost {
			s.disk.Lose(s.log.pathOf(10, snapshotSuffix))
		}
		if s.crash(); s.log.IsMixed() != isLost {
			t.Errorf("the snapshot is lost: %t; the cases are %s", isLost, s.log.cases)
		}
	}
}

func TestTheManifestListsAllSegmentsWhenADeletionEnds(t *testing.T) {
	s := storyScene(t)
	s.log.SetCopiedUpTo(7)
	s.must("delete", s.log.DeleteOldSegments)
	if m := &s.log.manifest.stored; m.flags&listsAll == 0 || m.segments[0].base != 7 {
		t.Errorf("manifest %+v", m)
	}
}

func TestEveryCrashStateOfEmptyingAMixedLogKeepsItsMark(t *testing.T) {
	s := storyScene(t)
	s.log.manifest.mixed.is = true
	s.log.manifest.saveSoon()
	s.wait(3 * lateWriteDelay)
	s.eachCrash(func(done func(error)) {
		s.log.TruncateFullyAndStartAt(0, done)
		s.log.AcceptStart()
	}, func(_ *node, l *Log) {
		if l.Size() > 0 && !l.IsMixed() {
			t.Fatalf("the log has %d bytes, and the cases %s", l.Size(), l.cases)
		}
	})
	if s.crash(); s.log.IsMixed() {
		t.Error("the emptied log is mixed")
	}
}
