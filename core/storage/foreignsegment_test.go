package storage

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
)

// otherLog returns batches of another log: a large one at an offset, and small ones up to end.
func otherLog(base, end int64, epoch int32, firstSize int) []byte {
	b := []byte(batch(base, epoch, 1, firstSize, 7))
	for offset := base + 1; offset < end; offset++ {
		b = append(b, batch(offset, epoch, 1, 10, 7)...)
	}
	return b
}

// The log goes on writing at its own positions, and so breaks the first batch of the other file.
func TestAForeignSegmentIsCorruptAlsoAfterTheLogHasWrittenToIt(t *testing.T) {
	for _, isClean := range []bool{true, false} {
		for _, appends := range []int{1, 30} { // with 30, the index lets a start skip the first batch
			s := describedScene(t, false)
			s.configure(func(c *LogConfig) { c.SegmentBytes = 1 << 20 })
			l, base := s.log, s.log.active.base
			s.disk.Overwrite(l.pathOf(base, logSuffix), otherLog(base, 50, l.LatestEpoch(), 1500))
			for range appends {
				s.append(l, batch(0, 0, 1, 10, 1), l.LatestEpoch())
			}
			if isClean {
				s.must("shutdown", s.m.Shutdown)
			}
			s.restart()
			s.wait(time.Second)
			for offset := base; offset < s.log.LogEndOffset(); offset++ {
				r := ReadRequest{Offset: offset, MaxBytes: 1000, UpTo: offset + 1, Verify: true}
				if b, err := s.read(s.log, r); !errors.Is(err, ErrCorrupt) {
					t.Errorf("clean=%t, %d appends: offset %d has %d bytes and the error %v",
						isClean, appends, offset, len(b), err)
					break
				}
			}
		}
	}
}

func TestACorruptFirstBatchMakesNoSegmentForeign(t *testing.T) {
	first := batch(0, 0, 1, 100, 1)
	file := slices.Concat(first, batch(1, 0, 1, 10, 1), batch(2, 0, 1, 10, 1))
	damages := map[string]func(b []byte){
		"a bit":             func(b []byte) { b[0] ^= 4 },
		"that and the last": func(b []byte) { b[0] ^= 4; b[len(b)-1] ^= 1 },
		"4 bytes":           func(b []byte) { copy(b, "\x5a\xc3\x77\x19") },
		"8 zeros":           func(b []byte) { copy(b, make([]byte, 8)) },
		"zeros":             func(b []byte) { clear(b) },
		"text":              func(b []byte) { copy(b, bytes.Repeat([]byte("a"), len(b))) },
	}
	for name, damage := range damages {
		for at := range record.HeaderSize {
			b := bytes.Clone(file)
			damage(b[at:len(first)])
			w := NewWalker(WalkOptions{
				Size: int64(len(b)), End: 3, Durable: 3, identity: identity{firstBatch: first.CRC()},
			})
			for r, more := w.Next(); more; r, more = w.Next() {
				for _, s := range w.Feed(copy(r.Buf, b[r.Pos:]), nil) {
					if s.Problem == errForeign {
						t.Errorf("%s at byte %d: the file counts as foreign", name, at)
					}
				}
			}
		}
	}
}

// The log has overwritten the start of the other file, so its first batch is the right one.
func TestBatchesAfterTheSizeAtTheShutdownAreNotTheLogs(t *testing.T) {
	s := describedScene(t, false)
	l, want := s.log, s.answers()
	name, end := l.pathOf(l.active.base, logSuffix), l.LogEndOffset()
	other := otherLog(end, end+4, l.LatestEpoch(), 1500)
	copy(other, s.disk.Peek(name))
	s.disk.Overwrite(name, other)
	s.must("shutdown", s.m.Shutdown)
	if s.restart(); s.log.LogEndOffset() != end || len(s.log.CorruptRanges()) > 0 {
		t.Fatalf("the log ends at %d, want %d; corrupt: %v",
			s.log.LogEndOffset(), end, s.log.CorruptRanges())
	}
	if got := s.answers(); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

// The second compaction removes a batch of the segment, and takes one of the same size from the next.
func TestAStartKnowsAnEarlierVersionOfACompactedSegmentWithItsSizeAndFirstBatch(t *testing.T) {
	for _, damage := range []string{"none", "earlier version", "a bit of the last CRC"} {
		s := &summed{rotting: &rotting{node: newNode(t, 1)}}
		s.m = s.smallManager()
		s.l = s.smallLog(s.m)
		s.configure()
		compact := func(records ...kv) []byte {
			for _, r := range records {
				s.put(s.l, r)
			}
			s.roll(s.l)
			s.clean(s.l)
			return bytes.Clone(s.disk.Peek(s.l.pathOf(0, logSuffix)))
		}
		earlier := compact(put("a", "1"), put("b", "1"), put("b", "2"))
		file := compact(put("b", "3"))
		if len(earlier) != len(file) || bytes.Equal(earlier, file) {
			t.Fatalf("the versions have %d and %d bytes", len(earlier), len(file))
		}
		var want []OffsetRange
		switch damage {
		case "earlier version":
			file, want = earlier, []OffsetRange{{0, 4}}
		case "a bit of the last CRC":
			file[len(file)/2+18] ^= 1
			want = []OffsetRange{{1, 4}}
		}
		s.must("shutdown", s.m.Shutdown)
		s.disk.Overwrite(s.l.pathOf(0, logSuffix), file)
		s.m = s.smallManager()
		s.l = s.m.Get(testPartition)
		s.configure()
		_, err := s.read(s.l, ReadRequest{Offset: 2, MaxBytes: 1000, UpTo: 4, ForConsumer: true})
		s.sleep(time.Second)
		if got := s.l.CorruptRanges(); !slices.Equal(got, want) || (err == nil) != (want == nil) {
			t.Errorf("%s: the read has the error %v, and %v are corrupt, want %v", damage, err, got, want)
		}
	}
}

// A crash during a truncation can make a rewritten segment the active one.
func TestAnAppendEndsTheKnowledgeOfTheLastBatch(t *testing.T) {
	g := newSegment(0, 0)
	r := replacement{rewrite: &rewrite{job: job{log: &Log{}}}, made: g}
	r.add(singleRecord(0))
	known := g.sums.lastBatch
	if g.add(singleRecord(1), 0); known.size == 0 || g.sums.lastBatch != (lastBatch{}) {
		t.Errorf("the last batch is %v, and after an append %v", known, g.sums.lastBatch)
	}
}
