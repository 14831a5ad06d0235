package storage

import (
	"bytes"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// A segment that lost its last batches while the broker was down may end exactly between two.
func TestIndexesOfACleanLogThatLostWholeBatchesAreRebuilt(t *testing.T) {
	n := newNode(t, 1)
	o := n.options(smallConfig())
	o.Config.IndexIntervalBytes = 1 << 20
	l := n.open(o)
	n.append(l, batch(0, 0, 1, 10, 100), 0)
	size := l.Size()
	n.append(l, batch(1, 0, 1, 10, 200), 0)
	n.must("close", l.Close)
	name := l.pathOf(0, logSuffix)
	kept := string(n.disk.Peek(name)[:size])
	n.disk.Lose(name)
	if err := n.disk.Put(name, []byte(kept)); err != nil {
		t.Fatal(err)
	}
	o.Clean = true
	l = n.open(o)
	if x := l.Indexes(0, 1)[0]; l.NextOffset() != 1 || x.MaxTimestamp != 100 {
		t.Errorf("the log ends at %d, and its latest timestamp is %d", l.NextOffset(), x.MaxTimestamp)
	}
	l.checkDerived()
}

// The replay misses the batch at offset 2, and a truncation takes the marker at offset 4. The
// producer's clock is ahead.
func TestRecallKeepsWhatTheRemainingMarkerSays(t *testing.T) {
	marker := func(offset int64, coordinatorEpoch int32) record.Batch {
		b := record.BuildMarker(7, 0, record.Marker{CoordinatorEpoch: coordinatorEpoch}, 100+offset)
		b.SetBaseOffset(offset)
		return b
	}
	history := []record.Batch{
		producerBatch(0, 0, 1, 10, 200, 7, 0, 0), marker(1, 2),
		producerBatch(2, 0, 1, 10, 202, 7, 0, 1), marker(3, 3), marker(4, 4),
	}
	replayOf := func(offsets ...int64) *producers {
		s := &producers{states: map[int64]*ProducerState{}}
		s.replayed.markers = map[int64]int64{}
		for _, at := range offsets {
			s.replay(history[at])
		}
		return s
	}
	for _, c := range []struct {
		replayed []int64
		cut      int
	}{{[]int64{3}, 4}, {[]int64{0, 1, 3}, 4}, {[]int64{1}, 3}, {[]int64{0, 1}, 3}} {
		all := []int64{0, 1, 2, 3, 4}
		want, after := replayOf(all[:c.cut]...).get(7), replayOf(c.replayed...)
		after.recall(knownBelow(replayOf(all...).sorted(), 0, int64(c.cut)), 3)
		if p := after.get(7); p.LastSequence() != 1 || p.LastTimestamp != want.LastTimestamp ||
			p.CoordinatorEpoch != want.CoordinatorEpoch {
			t.Errorf("%v: got %+v, want %+v", c, p, want)
		}
	}
}

func TestARecalledTransactionStaysOpenOnlyIfNoMarkerCanBeMissing(t *testing.T) {
	for _, c := range []struct {
		exactFrom, cut int64
		isOpen         bool
	}{{0, 9, true}, {5, 9, true}, {6, 9, false}, {0, 5, false}} {
		state := ProducerState{ProducerID: 7, TxnFirstOffset: 4, count: 2}
		state.batches[0].LastOffset, state.batches[1].LastOffset = 4, 5
		after := producers{states: map[int64]*ProducerState{}}
		after.recall(knownBelow([]ProducerState{state}, c.exactFrom, c.cut), 8)
		if (after.get(7).TxnFirstOffset == 4) != c.isOpen || (len(after.txns) == 1) != c.isOpen {
			t.Errorf("%+v: the state is %+v, with the transactions %v", c, after.get(7), after.txns)
		}
	}
}

// A start rebuilds the time index of a segment that no manifest describes. Retention would delete
// that segment if the next start took a torn index for its age.
func TestNoCrashTearsAnIndexBelowTheRecoveryPoint(t *testing.T) {
	const now = 1_700_000_000_000
	n := newNode(t, 1)
	o := n.options(smallConfig())
	l := n.open(o)
	n.append(l, batch(0, 0, 1, 10, now), 0)
	n.roll(l)
	n.append(l, batch(1, 0, 1, 10, now), 0)
	n.must("close", l.Close)
	name := l.pathOf(0, timeIndexSuffix)
	whole := bytes.Clone(n.disk.Peek(name))
	for entries := 1; entries <= 2; entries++ {
		zeros := make([]byte, entries*timeEntrySize)
		n.must("zero", func(done func(error)) { rewriteFile(n.disk, name, zeros, done) })
		l, o.RecoveryPoint = nil, 2
		Open(n.env, o, func(opened *Log, _ error) { l = opened })
		for l == nil && n.world.Step() {
			for image := range n.disk.CrashStates() {
				got := simdisk.NewFrom(n.loop, 1, simdisk.Options{}, image).Peek(name)
				if !bytes.Equal(got, zeros) && !bytes.Equal(got, whole) {
					t.Fatalf("a crash leaves %x", got)
				}
			}
		}
		if got := l.segments.first().maxTimestamp; got != now {
			t.Errorf("%d empty entries: the last record is of %d, not %d", entries, got, now)
		}
		n.must("close", l.Close)
	}
}
