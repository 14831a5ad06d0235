package storage

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

// A compaction may have removed such a file's records, and then their tombstones.
func TestAReturnedSegmentChangesNoAnswerOfASingleReplica(t *testing.T) {
	for _, isClean := range []bool{true, false} {
		for _, suffix := range []string{logSuffix, logSuffix + swapSuffix} {
			s := describedScene(t, isClean)
			s.restart()
			s.log.SetHighWatermark(s.log.LogEndOffset())
			want, bases := s.answers(), s.segmentsOf()
			s.wait(3 * lateWriteDelay)
			if s.must("checkpoint", s.m.Checkpoint); isClean {
				s.must("shutdown", s.m.Shutdown)
			}
			old := batch(bases[0]+2, s.log.EpochAt(bases[0]+2), 1, 10, 1)
			name := s.log.pathOf(bases[0]+2, suffix)
			if err := s.disk.Put(name, old); err != nil {
				t.Fatal(err)
			}
			s.restart()
			s.log.SetHighWatermark(s.log.LogEndOffset())
			isKept := slices.ContainsFunc(s.disk.Names(), func(n string) bool {
				return strings.Contains(n, damagedPrefix) && bytes.Equal(s.disk.Peek(n), old)
			})
			if got := s.answers(); got != want || !slices.Equal(s.segmentsOf(), bases) ||
				isKept != (suffix == logSuffix) || s.log.IsStartInDoubt() || s.log.shortened {
				t.Errorf("clean=%t, %s: kept=%t, segments %v, answers\n%s\nwant\n%s",
					isClean, name, isKept, s.segmentsOf(), got, want)
			}
		}
	}
}

func TestAMixedLogKeepsItsRecordsAndItsMarkUntilItIsAccepted(t *testing.T) {
	s := mixedScene(t)
	want := s.log.LogEndOffset()
	for range 2 {
		if s.restart(); !s.log.IsMixed() || s.log.LogEndOffset() != want {
			t.Fatalf("mixed=%t, and the log ends at %d", s.log.IsMixed(), s.log.LogEndOffset())
		}
	}
	s.log.AcceptStart()
	s.wait(3 * lateWriteDelay)
	if s.restart(); s.log.IsStartInDoubt() || s.count(event.FileCorrupt) > 0 {
		t.Errorf("the log is still in doubt: %+v", s.events)
	}
}

// mixedScene has stopped, and has a manifest from before its last roll.
func mixedScene(t *testing.T) *tieredScene {
	s := describedScene(t, false)
	name := s.log.path(ManifestFile)
	old := bytes.Clone(s.disk.Peek(name))
	s.roll(s.log)
	s.must("shutdown", s.m.Shutdown)
	s.disk.Overwrite(name, old)
	return s
}

func TestAMixedLogKeepsItsMarkInEveryCrashAfterAFullDiskHasWithdrawnTheManifest(t *testing.T) {
	s := mixedScene(t)
	s.restart()
	s.must("withdraw", s.log.manifest.withdraw)
	s.eachCrash(s.log.manifest.save, func(_ *node, l *Log) {
		if !l.IsMixed() {
			t.Fatal("the log has lost its mark")
		}
	})
}

func TestAMixedLogKeepsItsMarkWhereverItsRecoveryIsKilled(t *testing.T) {
	for name, mix := range map[string]func() *tieredScene{
		"mixed-manifest": func() *tieredScene {
			s := mixedScene(t)
			// The recovery drops the last two segments, and so withdraws the manifest.
			end := s.log.LogEndOffset()
			putFile(s, s.log.pathOf(end+1, logSuffix), make([]byte, 100))
			putFile(s, s.log.pathOf(end+2, logSuffix), make([]byte, 100))
			return s
		},
		"mixed-batches": func() *tieredScene {
			s := describedScene(t, false)
			inside := s.log.LogEndOffset() - 1
			s.must("remove", func(done func(error)) {
				s.log.env.Disk.Remove(s.log.path(ManifestFile), done)
			})
			putFile(s, s.log.pathOf(inside, logSuffix), batch(inside, 0, 5, 10, 1))
			return s
		},
	} {
		for turns, hasEnded := 0, false; !hasEnded; turns++ {
			s := mix()
			s.loop.Kill()
			s.disk.Kill()
			s.begin(func(error) { hasEnded = true })
			for i := 0; i < turns && !hasEnded; i++ {
				s.world.Step()
			}
			if s.restart(); !s.log.IsMixed() {
				t.Fatalf("%s: the log has lost its mark in a kill after %d turns", name, turns)
			}
		}
	}
}

func putFile(s *tieredScene, name string, content []byte) {
	if err := s.disk.Put(name, content); err != nil {
		s.t.Fatalf("%v", err)
	}
}

func TestAManifestKeepsItsFlagsApartFromItsGapAndItsOffset(t *testing.T) {
	for i := range 8 {
		m := manifest{flags: manifestFlags(i & 1), hasGap: i&2 != 0, removable: int64(i & 4)}
		got, err := parseManifest(m.marshal(testPartition), testPartition)
		if err != nil || !got.equals(&m) {
			t.Errorf("%+v has become %+v: %v", m, got, err)
		}
	}
}

func TestARescueWritesTheMarkOfAMixedLogAgain(t *testing.T) {
	s := mixedScene(t)
	s.restart()
	s.remove("directory")
	s.must("rescue", s.log.relinker.rescue)
	if !slices.Contains(s.disk.Names(), s.log.path(mixedFile)) {
		t.Errorf("the log has the files %v", s.disk.Names())
	}
}
