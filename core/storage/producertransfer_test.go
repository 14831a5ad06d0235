package storage

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
)

func TestLogThatStartsLateKeepsTheLeadersProducersThroughARestart(t *testing.T) {
	a, b := newNode(t, 1), newNode(t, 2)
	leader, follower := a.open(a.options(smallConfig())), b.open(b.options(smallConfig()))
	a.append(leader, producerOf(a, 7, 0, false, put("a", "1")), 0)
	a.append(leader, producerOf(a, 8, 0, true, put("a", "2")), 0)
	want := leader.Producers()
	a.append(leader, producerOf(a, 7, 1, false, put("a", "3"), put("b", "4")), 0) // offsets 2 and 3

	var snapshot []byte
	a.must("snapshot", func(done func(error)) {
		leader.ProducerSnapshotAt(3, func(got []byte, err error) { snapshot = got; done(err) })
	})
	b.must("start", func(done func(error)) { follower.TruncateFullyAndStartAt(3, done) })
	if !follower.LacksProducers() || len(leader.CorruptRanges()) > 0 {
		t.Fatalf("lacks producers: %t; corrupt: %v", follower.LacksProducers(), leader.CorruptRanges())
	}
	b.must("adopt", func(done func(error)) {
		follower.AdoptProducers(snapshot)
		follower.StartWithBatch(2, done)
	})
	b.settle(follower)
	if got := b.reopen(follower).Producers(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLogIgnoresProducersThatDoNotFitIt(t *testing.T) {
	n := newNode(t, 1)
	l := n.open(n.options(smallConfig()))
	n.must("start", func(done func(error)) { l.TruncateFullyAndStartAt(3, done) })
	beyond := marshalSnapshot([]ProducerState{{ProducerID: 7, TxnFirstOffset: 3}})
	for _, snapshot := range [][]byte{nil, beyond[:len(beyond)-1], beyond} {
		if l.AdoptProducers(snapshot); len(l.Producers()) > 0 {
			t.Errorf("the log took %x", snapshot)
		}
	}
}

// Each batch below the log start is corrupt in turn. A repair leaves a gap in its place.
func TestCorruptBatchBelowTheLogStartCostsANewReplicaNoProducer(t *testing.T) {
	const start = 6
	for i := range 4 * start {
		corrupt, isRepaired, isCompact := i/4, i&1 != 0, i&2 != 0
		name := fmt.Sprintf("offset %d, repaired %t, compact %t", corrupt, isRepaired, isCompact)
		t.Run(name, func(t *testing.T) {
			r := &rotting{node: newNode(t, 1)}
			r.l = r.smallLog(r.smallManager())
			r.l.config.Compact = isCompact
			of := func(id int64, sequence int32, isTransactional bool) record.Batch {
				return producerOf(r.node, id, sequence, isTransactional, put("a", "1"))
			}
			for _, b := range []record.Batch{
				of(7, 0, false), of(8, 0, true), of(9, 0, true), marker(9, 0, true),
				of(7, 1, false), of(10, 0, false),
			} {
				r.append(r.l, b, 0)
			}
			want := r.l.Producers()
			r.append(r.l, of(7, 2, false), 0)
			r.append(r.l, of(8, 1, true), 0)
			r.append(r.l, of(9, 1, true), 0)
			r.l.SetHighWatermark(r.l.LogEndOffset())
			r.settle(r.l)
			r.good = r.content(r.l)
			r.flip(corrupt, 65, 1)
			r.l.AdvanceLogStart(start)
			if isRepaired {
				r.inspectAll()
				if err := r.repair(r.good[start:]); err != nil {
					t.Fatal(err)
				}
			}
			var snapshot []byte
			r.must("snapshot", func(done func(error)) {
				r.l.ProducerSnapshotAt(start, func(b []byte, err error) { snapshot = b; done(err) })
			})
			got, err := parseSnapshot(snapshot)
			if err != nil || len(got) != len(want) {
				t.Fatalf("got %+v and %v, want %+v", got, err, want)
			}
			for i, w := range want {
				g := got[i]
				if g.LastSequence() != w.LastSequence() || g.TxnFirstOffset != w.TxnFirstOffset {
					t.Errorf("got %+v, want %+v", g, w)
				}
			}
		})
	}
}

// logWithoutMarker returns a log whose snapshot at offset 2 has an open transaction. The cleaner
// has removed that transaction's record and its marker.
func logWithoutMarker(t *testing.T, logStart int64) (*node, *Log) {
	n, l, _ := guardedLog(t)
	n.append(l, producerOf(n, 7, -1, true, put("a", "1")), 0)
	n.put(l, put("b", "1"))
	n.roll(l)
	n.append(l, record.BuildMarker(7, 0, record.Marker{Commit: true}, n.loop.UnixMilli()), 0)
	n.put(l, put("a", "2"))
	n.roll(l)
	l.SetHighWatermark(4)
	l.AdvanceLogStart(logStart)
	n.must("retention", l.DeleteOldSegments)
	l.producers.clear() // the producer has expired, so no batch stays for its sake
	l.SetRemovable(4)
	l.config.SegmentBytes = 1 // the cleaner joins no segments
	for range 5 {
		n.cleanLater(l)
	}
	if got := n.cleanLater(l); strings.TrimPrefix(got, "1:1 ") != "3:1 " {
		t.Fatalf("left: %s", got)
	}
	return n, l
}

func isAnyOpen(all []ProducerState) bool {
	return slices.ContainsFunc(all, func(p ProducerState) bool { return p.TxnFirstOffset >= 0 })
}

func TestANewReplicaGetsNoTransactionWhoseMarkerIsCompacted(t *testing.T) {
	n, l := logWithoutMarker(t, 2)
	var snapshot []byte
	n.must("snapshot", func(done func(error)) {
		l.ProducerSnapshotAt(2, func(b []byte, err error) { snapshot = b; done(err) })
	})
	if got, err := parseSnapshot(snapshot); err != nil || isAnyOpen(got) {
		t.Errorf("got %+v and %v", got, err)
	}
}

// A replay starts from an earlier snapshot if the later ones are corrupt.
func TestAReplayLeavesNoTransactionOpenWhoseMarkerIsCompacted(t *testing.T) {
	for _, logStart := range []int64{0, 2} {
		n, l := logWithoutMarker(t, logStart)
		n.must("replay", func(done func(error)) {
			l.rebuilder.load(2, 4, nil, func(p producers, err error) {
				if p.replayed.from != 2 || isAnyOpen(p.sorted()) || p.firstOpen(-1) >= 0 {
					t.Errorf("log start %d: got %+v", logStart, p)
				}
				done(err)
			})
		})
	}
}

func TestAForeignCleanerCheckpointEndsNoTransaction(t *testing.T) {
	n, l, _ := guardedLog(t)
	n.append(l, producerOf(n, 7, 0, true, put("a", "1")), 0)
	n.roll(l)
	n.put(l, put("b", "1"))
	l.SetHighWatermark(2)
	l.cleaned = 2
	n.must("replay", func(done func(error)) {
		l.rebuilder.load(1, 2, nil, func(p producers, err error) {
			if p.replayed.from != 1 || p.firstOpen(-1) != 0 {
				t.Errorf("got %+v", p)
			}
			done(err)
		})
	})
}

// The log derives its producers again after a truncation, and once more after a repair that
// follows it. Neither replay finds a corrupt batch below the log start.
func TestCorruptBatchBelowTheLogStartCostsATruncatedLogNoProducer(t *testing.T) {
	const start = 4
	for i := range 2 * start {
		corrupt, isCutFirst := i/2, i&1 != 0
		t.Run(fmt.Sprintf("offset %d, cut first %t", corrupt, isCutFirst), func(t *testing.T) {
			r := &rotting{node: newNode(t, 1)}
			r.l = r.smallLog(r.smallManager())
			of := func(id int64, epoch int16, sequence int32) record.Batch {
				return producerBatch(0, 0, 1, 10, r.loop.UnixMilli(), id, epoch, sequence)
			}
			for _, b := range []record.Batch{
				of(7, 0, 0), of(8, 0, 0), of(7, 0, 1), of(8, 1, 0), of(9, 0, 0),
			} {
				r.append(r.l, b, 0)
			}
			want := r.l.Producers()
			r.append(r.l, of(9, 0, 1), 0)
			r.l.SetHighWatermark(start + 1)
			r.settle(r.l)
			r.good = r.content(r.l)
			r.flip(corrupt, 65, 1)
			cut := func() { r.must("cut", func(done func(error)) { r.l.TruncateTo(start+1, done) }) }
			if isCutFirst {
				cut()
			}
			r.l.AdvanceLogStart(start)
			r.inspectAll()
			if err := r.repair(r.good[start : start+1]); err != nil {
				t.Fatal(err)
			}
			if !isCutFirst {
				cut()
			}
			if r.sleep(time.Second); r.l.incomplete.is || r.l.IsRebuilding() {
				t.Fatal("the last replay has not ended")
			}
			isSame := func(a, b ProducerState) bool {
				return a.Epoch == b.Epoch && a.LastSequence() == b.LastSequence()
			}
			if got := r.l.Producers(); !slices.EqualFunc(got, want, isSame) {
				t.Errorf("got %+v, want %+v", got, want)
			}
			r.must("remove the snapshots", func(done func(error)) {
				r.l.snapshots.remove(func(int64) bool { return true }, done)
			})
			r.must("derive a snapshot", func(done func(error)) {
				r.l.snapshots.lookUp(start+1, func(b []byte, err error) {
					if got, _ := parseSnapshot(b); !slices.EqualFunc(got, want, isSame) {
						t.Errorf("the snapshot has %+v, want %+v", got, want)
					}
					done(err)
				})
			})
		})
	}
}
