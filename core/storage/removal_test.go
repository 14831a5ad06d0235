package storage

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/record"
)

type fixedGuard struct{ cleanings int }

func (g *fixedGuard) HasKafkaRule() bool { return false }
func (g *fixedGuard) OnCleaned()         { g.cleanings++ }

func guardedLog(t *testing.T) (*node, *Log, *fixedGuard) {
	n, c, g := newNode(t, 1), compactConfig(), &fixedGuard{}
	c.DeleteRetentionMs = 1000
	l := n.open(n.options(c))
	l.GuardRemovals(g)
	return n, l, g
}

// cleanLater compacts the whole log after delete.retention.ms, and returns "offset:records" of
// each batch.
func (n *node) cleanLater(l *Log) (left string) {
	n.pass(2000)
	l.SetHighWatermark(l.LogEndOffset())
	l.cleaned = 0
	n.clean(l)
	for _, b := range n.content(l) {
		left += fmt.Sprintf("%d:%d ", b.BaseOffset(), b.Count())
	}
	return left
}

func TestTombstoneStaysUntilEveryReplicaIsPastIt(t *testing.T) {
	n, l, g := guardedLog(t)
	n.put(l, put("a", "1"))
	n.put(l, tombstone("a"))
	n.put(l, put("z", "1"))
	n.roll(l)
	for _, c := range []struct {
		removable int64
		want      string
	}{{0, "1:1 2:1 "}, {1, "1:1 2:1 "}, {2, "2:1 "}} {
		if l.SetRemovable(c.removable); n.cleanLater(l) != c.want {
			t.Errorf("removable below %d: want %s", c.removable, c.want)
		}
	}
	if g.cleanings != 3 {
		t.Errorf("the guard heard of %d compactions", g.cleanings)
	}
}

func TestMarkerStaysUntilEveryReplicaIsPastTheRecordThatSupersedesItsTransaction(t *testing.T) {
	n, l, _ := guardedLog(t)
	b := keyed(record.BatchOptions{ProducerID: 7, BaseSequence: -1, Transactional: true},
		n.loop.UnixMilli(), put("a", "1"))
	n.append(l, b, 0)
	n.must("marker", func(done func(error)) {
		l.AppendMarker(record.BuildMarker(7, 0, record.Marker{Commit: true}, n.loop.UnixMilli()), 0, 1, done)
	})
	n.put(l, put("a", "2"))
	n.roll(l)
	l.producers.clear() // the producer has expired, so no batch stays for its sake
	l.SetRemovable(2)   // another replica is past the marker, and still has the record at 0
	for range 5 {
		if got := n.cleanLater(l); got != "1:1 2:1 " {
			t.Fatalf("left: %s", got)
		}
	}
	l.SetRemovable(3)
	if n.cleanLater(l); n.cleanLater(l) != "2:1 " {
		t.Error("the marker stays")
	}
}

func TestBatchesThatAProducerMayRetryStayAsHeaders(t *testing.T) {
	n, l, _ := guardedLog(t)
	for sequence := range int32(7) {
		n.append(l, producerOf(n, 7, sequence, false, put("a", "1")), 0)
	}
	n.roll(l)
	if got := n.cleanLater(l); got != "2:0 3:0 4:0 5:0 6:1 " {
		t.Errorf("left: %s", got)
	}
}

func TestRemovableOffsetOutlastsACrashAfterACompaction(t *testing.T) {
	n := newNode(t, 1)
	l := n.create(n.openManager(), testPartition, 1)
	l.SetConfig(compactConfig())
	n.put(l, put("a", "1"), put("a", "2"))
	n.roll(l)
	l.SetRemovable(1)
	n.clean(l)
	m, err := parseManifest(n.disk.PeekDurable(l.path(ManifestFile)), testPartition)
	if err != nil || m.removable != 1 {
		t.Errorf("the manifest has %d; %v", m.removable, err)
	}
}
