package storage

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"pgregory.net/rapid"
)

// describedScene is storyScene without tiering and with an aborted transaction in its active
// segment. It has stopped cleanly, or has been killed.
func describedScene(t *testing.T, isClean bool) *tieredScene {
	s := storyScene(t)
	s.add(s.inTxn(3), marker(3, 0, false))
	s.commit()
	s.configure(func(c *LogConfig) { c.Tiered = false })
	s.log.AdvanceLogStart(1)
	s.wait(3 * lateWriteDelay)
	s.must("checkpoint", s.m.Checkpoint)
	if isClean {
		s.must("shutdown", s.m.Shutdown)
	}
	return s
}

func (s *tieredScene) restart() {
	s.t.Helper()
	s.loop.Kill()
	s.disk.Kill()
	s.events = nil
	s.mustOpen()
	s.log = s.m.Get(testPartition)
	s.log.SetConfig(s.config)
}

// answers is what clients can learn from a log.
func (s *tieredScene) answers() string {
	l := s.log
	var found []int64
	for _, b := range s.history {
		s.must("search", func(done func(error)) {
			l.OffsetForTimestamp(b.MaxTimestamp(), l.LogEndOffset(), func(at, _ int64, _ int32, err error) {
				found = append(found, at)
				done(err)
			})
		})
	}
	return fmt.Sprint(l.TopicID(), s.content(l), l.AbortedTxns(0, l.LogEndOffset()), l.Epochs(),
		l.Producers(), found)
}

func (s *tieredScene) damage(name, how string) {
	b := bytes.Clone(s.disk.Peek(name))
	switch {
	case how == "removed":
		s.disk.Lose(name)
	case len(b) == 0:
	case how == "unreadable":
		s.disk.RotSector(name, 0)
	case how == "emptied":
		s.disk.Overwrite(name, nil)
	case how == "cut":
		s.disk.Overwrite(name, b[:len(b)/2])
	default:
		b[len(b)-2] ^= 2
		s.disk.Overwrite(name, b)
	}
}

func TestNoDerivedFileChangesAnAnswerOfASingleReplica(t *testing.T) {
	for _, isClean := range []bool{true, false} {
		control := describedScene(t, isClean)
		names := control.disk.Names()
		control.restart()
		want := control.answers()
		if control.count(event.FileCorrupt) > 0 || !slices.Contains(names, "t-0/"+ManifestFile) {
			t.Fatalf("the control has the events %v and the files %v", control.events, names)
		}
		for _, name := range slices.DeleteFunc(names, func(n string) bool { return path.Ext(n) == logSuffix }) {
			for _, how := range []string{"removed", "unreadable", "emptied", "cut", "bit"} {
				s := describedScene(t, isClean)
				s.damage(name, how)
				s.restart()
				if s.log.LogStartOffset() > 1 {
					t.Errorf("clean=%t, %s %s: the log starts at %d", isClean, name, how, s.log.LogStartOffset())
				}
				s.log.SetHighWatermark(s.log.LogEndOffset())
				s.log.AdvanceLogStart(1) // only its checkpoint has that
				if got := s.answers(); got != want {
					t.Errorf("clean=%t, %s %s:\n%s\nwant\n%s", isClean, name, how, got, want)
				}
			}
		}
	}
}

func TestALostSegmentIsACorruptRange(t *testing.T) {
	for _, isClean := range []bool{true, false} {
		for i, base := range storyBases[:4] {
			for _, how := range []string{"removed", "emptied", "foreign", "longer"} {
				s := describedScene(t, isClean)
				name := s.log.pathOf(base, logSuffix)
				switch how {
				case "foreign":
					s.disk.Overwrite(name, batch(base, s.log.EpochAt(base), 1, 10, 1))
				case "longer":
					s.disk.Overwrite(name, append(bytes.Clone(s.disk.Peek(name)), 1))
				default:
					s.damage(name, how)
				}
				s.restart()
				_, err := s.read(s.log, ReadRequest{
					Offset: max(base, 1), MaxBytes: 1000, UpTo: storyBases[i+1], ForConsumer: true,
				})
				s.wait(time.Second)
				want := []OffsetRange{{base, storyBases[i+1]}}
				if got := s.log.CorruptRanges(); !errors.Is(err, ErrCorrupt) || !slices.Equal(got, want) ||
					s.log.LogStartOffset() != 1 || s.log.LogEndOffset() != 13 {
					t.Errorf("clean=%t, segment %d %s: the read has %v, the ranges are %v, the log is [%d, %d)",
						isClean, base, how, err, got, s.log.LogStartOffset(), s.log.LogEndOffset())
				}
			}
		}
	}
}

func TestAnOutdatedManifestMakesNoSegmentCorrupt(t *testing.T) {
	for _, cause := range []string{"another program has run", "an older copy"} {
		s := describedScene(t, false)
		name := s.log.path(ManifestFile)
		old := bytes.Clone(s.disk.Peek(name))
		s.log.AdvanceLogStart(6)
		s.must("retention", s.log.DeleteOldSegments)
		s.must("shutdown", s.m.Shutdown)
		s.disk.Overwrite(name, old)
		if cause == "another program has run" {
			s.disk.Lose(generationFile)
			s.disk.Overwrite(replicationFile, []byte("0\n1\nt 0 13\n"))
		}
		s.restart()
		s.wait(3 * lateWriteDelay)
		if bases := s.segmentsOf(); bases[0] != 6 || len(s.log.CorruptRanges()) > 0 ||
			bytes.Equal(s.disk.Peek(name), old) {
			t.Errorf("%s: segments %v, corrupt %v", cause, bases, s.log.CorruptRanges())
		}
	}
}

func TestALogWithoutItsManifestDoubtsItsStartUntilItIsAccepted(t *testing.T) {
	s := describedScene(t, true)
	for _, name := range s.disk.Names() {
		if strings.HasPrefix(name, s.log.pathOf(0)) || path.Base(name) == ManifestFile {
			s.disk.Lose(name)
		}
	}
	for _, isAccepted := range []bool{false, true} {
		if s.restart(); !s.log.IsStartInDoubt() {
			t.Fatal("the start is not in doubt")
		}
		if epoch := s.m.CleanShutdownEpoch(); epoch != -1 {
			t.Errorf("the broker would stay eligible, with the epoch %d", epoch)
		}
		s.m.SetBrokerEpoch(7)
		if isAccepted {
			s.log.AcceptStart()
		}
		s.wait(3 * lateWriteDelay)
		s.must("shutdown", s.m.Shutdown)
		s.disk.Lose(recoveryPointFile)
	}
	if s.restart(); s.log.IsStartInDoubt() {
		t.Error("the start is still in doubt")
	}
}

func TestTheScrubberRestoresSegmentsThatWereRemovedWhileOpen(t *testing.T) {
	s := describedScene(t, false)
	want := s.answers()
	for _, base := range []int64{0, 10} {
		s.disk.Lose(s.log.pathOf(base, logSuffix))
	}
	s.m.StartScrubbing(ScrubConfig{BytesPerSecond: 1 << 20, Interval: time.Hour})
	s.wait(5 * time.Second)
	reports := s.count(event.FileCorrupt)
	if s.restart(); reports != 2 || s.answers() != want || s.count(event.FileCorrupt) > 0 {
		t.Errorf("%d reports, and then the events %v", reports, s.events)
	}
}

func TestConsumersGetOnlyFreshBatchesUnchecked(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	isRegion := func(offset int64) bool {
		s, err := l.Read(ReadRequest{Offset: offset, MaxBytes: 1000, UpTo: offset + 1, ForConsumer: true}, nil)
		defer s.Release()
		return err == nil && s.Chunks[0].Region.File != nil
	}
	for offset := range int64(10) {
		n.append(l, batch(0, 0, 1, 10, 1), 0)
		l.SetHighWatermark(offset + 1)
		if !isRegion(offset) || offset >= 1 && !isRegion(offset-1) || offset >= 3 && isRegion(offset-3) {
			t.Errorf("after offset %d", offset)
		}
		n.wait(freshSeconds * time.Second / 3)
	}
}

func TestAManifestParsesOnlyUnchangedAndInItsOwnLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := manifest{generation: rapid.Int64().Draw(t, "generation"), topicID: [16]byte{7}}
		for _, v := range rapid.SliceOf(rapid.Int64()).Draw(t, "values") {
			batches := batchSum{v>>40&0xffff + 1, uint32(v)}
			sums := segmentSums{1, 2, 3, 4, uint32(v), batches, lastBatch{v >> 50 & 0xff, 5}}
			m.segments = append(m.segments, description{v, v + 1, sums, -1, v, writeTime{}})
			m.epochs = append(m.epochs, EpochEntry{int32(uint32(v) >> 1), v}) // never negative
			m.removable = max(v, 0)
		}
		b := m.marshal(testPartition)
		if got, err := parseManifest(b, testPartition); err != nil || !reflect.DeepEqual(got, m) {
			t.Fatalf("%+v: %v", got, err)
		}
		_, foreign := parseManifest(b, event.Partition{Topic: "t", Index: 1})
		_, cut := parseManifest(b[:rapid.IntRange(0, len(b)-1).Draw(t, "size")], testPartition)
		b[rapid.IntRange(0, len(b)-1).Draw(t, "byte")] ^= 1
		_, flipped := parseManifest(b, testPartition)
		if foreign == nil || cut == nil || flipped == nil {
			t.Fatal(foreign, cut, flipped)
		}
	})
}

func TestAFollowerKeepsALastBatchAfterAGapOfOneBit(t *testing.T) {
	s := describedScene(t, false)
	end := s.log.LogEndOffset()
	b := batch(end|(end+1), s.log.LatestEpoch(), 1, 1, 1)
	s.must("append", func(done func(error)) { s.log.AppendAsFollower(b, nil, done) })
	for range 2 {
		if s.restart(); s.log.LogEndOffset() != b.NextOffset() {
			t.Fatalf("the log ends at %d, want %d", s.log.LogEndOffset(), b.NextOffset())
		}
	}
}

func TestATruncationToASegmentsBaseKeepsTheSumOfItsSnapshot(t *testing.T) {
	s := &summed{rotting: &rotting{node: newNode(t, 1)}}
	s.l = s.smallLog(s.smallManager())
	for range 2 { // without producers, no rebuild writes the snapshot again
		s.append(s.l, batch(0, 0, 1, 10, 1), 0)
		s.roll(s.l)
	}
	want := *s.l.snapshots.sumAt(1)
	s.must("truncate", func(done func(error)) { s.l.TruncateTo(1, done) })
	if got := *s.l.snapshots.sumAt(1); got != want || want == 0 {
		t.Errorf("the sum is %d, and was %d", got, want)
	}
}
