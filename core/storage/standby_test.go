package storage

import (
	"fmt"
	"slices"
	"testing"
)

type fixedLimit int64

func (f fixedLimit) CleanableEnd(*Log) int64 { return int64(f) }

func TestCleanerStaysBelowItsLimit(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	l := n.create(n.dirs[0], testPartition, 1)
	l.SetConfig(compactConfig())
	for _, value := range []string{"1", "2", "3"} {
		n.put(l, put("a", value))
		n.roll(l)
	}
	cfg := DefaultCleanerConfig()
	c := NewCleaner(n.m, cfg)
	c.Stop()
	c.Limit = fixedLimit(2)
	n.must("clean", func(done func(error)) { c.dirtiest().clean(&cfg, func() { done(l.failure) }) })
	if got := fmt.Sprint(n.records(l)); got != "[1:a=2 2:a=3]" {
		t.Errorf("the log has %s", got)
	}
}

func TestSnapshotsWithinASegmentStayOnlyForTheOffsetsToKeep(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	l := n.create(n.dirs[0], testPartition, 1)
	c := smallConfig()
	c.SegmentBytes = 1 << 20
	l.SetConfig(c)
	for i := range int32(5) {
		n.append(l, producerBatch(0, 0, 2, 10, n.loop.UnixMilli(), 7, 0, 2*i), 0)
		n.must("flush", l.Flush)
		n.m.SnapshotProducers(l, []int64{5})
		for l.snapshots.floor(l.next) != l.next && n.world.Step() {
		}
	}
	n.must("truncate", func(done func(error)) { l.TruncateTo(10, done) }) // it waits for the upkeep
	if want := []int64{4, 10}; !slices.Equal(l.snapshots.offsets, want) {
		t.Errorf("the snapshots are at %v, want %v", l.snapshots.offsets, want)
	}
	n.must("truncate", func(done func(error)) { l.TruncateTo(6, done) })
	if p := l.Producers(); len(p) != 1 || p[0].Batches()[2].LastOffset != 5 {
		t.Errorf("the producers are %+v", p)
	}
}

func TestOnlyUnneededStraysAreDeleted(t *testing.T) {
	n := newTwoDirs(t)
	n.mustOpen()
	for id := range byte(2) {
		n.append(n.create(n.dirs[id], testPartition, id+1), batch(0, 0, 1, 100, 1), 0)
		n.must("set aside", func(done func(error)) { n.m.SetAside(testPartition, done) })
	}
	needed := [16]byte{2}
	n.must("delete", func(done func(error)) {
		n.m.DeleteStrays(func(id [16]byte) bool { return id == needed }, done)
	})
	if len(n.straysOf(0)) != 0 || n.m.StrayDir(testPartition, [16]byte{1}) != nil ||
		len(n.straysOf(1)) != 1 || n.m.StrayDir(testPartition, needed) != n.dirs[1] {
		t.Errorf("the strays are %v and %v", n.straysOf(0), n.straysOf(1))
	}
}
