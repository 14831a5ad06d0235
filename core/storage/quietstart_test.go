package storage

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// casesOf returns the cases with which a node has opened a partition's log.
func casesOf(n *node, p event.Partition) (cases string) {
	for _, e := range n.events {
		if e.Kind == event.Recovered && e.Partition == p {
			cases = e.Cases
		}
	}
	return cases
}

func TestALogThatIsCreatedDuringAShutdownIsNotReported(t *testing.T) {
	s, late := storyScene(t), event.Partition{Topic: "late"}
	s.m.Create(s.log.home, late, [16]byte{9}, s.config, func(*Log, error) {})
	s.must("shutdown", s.m.Shutdown)
	s.wait(time.Second)
	s.restart()
	expectNoReport(s.node, s.m.Get(late))
	if cases := casesOf(s.node, late); cases != "created-at-shutdown" {
		t.Errorf("cases: %s", cases)
	}
}

func TestEveryCrashStateOfARollOrACloseReportsNoFile(t *testing.T) {
	torn := 0
	check := func(n *node, l *Log) {
		expectNoReport(n, l)
		torn += strings.Count(casesOf(n, testPartition), "torn-snapshot")
	}
	s := storyScene(t)
	s.eachCrash(func(done func(error)) { s.log.roller.roll(); s.log.Flush(done) }, check)
	s = storyScene(t)
	s.must("checkpoint", s.m.Checkpoint)
	s.eachCrash(s.log.Close, check)
	if torn == 0 {
		t.Error("no crash has torn a snapshot")
	}
}

func TestReadingALogChangesNothing(t *testing.T) {
	for _, isClean := range []bool{true, false} {
		s := describedScene(t, isClean)
		s.loop.Kill()
		s.disk.Kill()
		s.disk.Lose(s.log.pathOf(storyBases[1], logSuffix))
		s.disk.Lose(s.log.pathOf(storyBases[4], indexSuffix))
		s.disk.CorruptBit(s.log.pathOf(storyBases[4], logSuffix), 100, 1)
		o := s.options(s.config)
		o.Clean, o.home, o.TopicID = isClean, s.log.home, s.log.topicID
		r := &logReader{job: newJob(newLog(o.home.env, &o), nil, samePositions), o: &o}
		swaps, before := &interruptedSwaps{job: r.job}, s.disk.Version()
		s.must("list", swaps.list)
		s.must("read", func(done func(error)) { r.read(swaps.names, done) })
		if s.disk.Version() != before || !r.found.Segments[1].IsMissing {
			t.Errorf("the disk has changed, or the findings are wrong: %+v", r.found)
		}
	}
}

// A later write has reached the sector, so the bytes after the batch are no zeros.
func TestABatchThatLacksOnlyItsLastByteIsTorn(t *testing.T) {
	first := batch(0, 0, 1, 100, 1)
	for size := 101; len(first) <= sectorSize; size++ {
		first = batch(0, 0, 1, size, 1)
	}
	first[sectorSize] = 7 // as after a record with headers
	binary.BigEndian.PutUint32(first[17:], crc32.Checksum(first[21:], castagnoli))
	first[sectorSize] = 0
	file := slices.Concat(first, batch(1, 0, 1, 100, 1))
	w := NewWalker(WalkOptions{Size: int64(len(file)), End: NoEnd})
	r, _ := w.Next()
	if spans := w.Feed(copy(r.Buf, file), nil); spans[0].Kind != SpanTorn {
		t.Errorf("spans: %+v", spans)
	}
}

// Nothing else confirms that offset, so the valid batch would join the corrupt range.
func TestTheCountOfACorruptBatchConfirmsTheOffsetOfTheLastOne(t *testing.T) {
	file := slices.Concat(batch(0, 0, 2, 100, 1), batch(2, 0, 1, 100, 1))
	file[100] ^= 1
	w := NewWalker(WalkOptions{Size: int64(len(file)), End: NoEnd, recovery: &recoveryRules{}})
	r, _ := w.Next()
	if spans := w.Feed(copy(r.Buf, file), nil); len(spans) != 2 || spans[1].Kind != SpanValid {
		t.Errorf("spans: %+v", spans)
	}
}
