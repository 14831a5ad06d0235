package storage

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// A thinned index equals an index that was built with fewer entries.
func TestThinIndexKeepsTheLargestTimestampUpToEachEntry(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		timestamps := rapid.SliceOfN(rapid.Int64Range(0, 30), 1, 40).Draw(t, "timestamps")
		g := newSegment(0, 0)
		for offset, timestamp := range timestamps {
			g.addParts(int64(offset), timestamp, 100, 0, 0, 0)
		}
		g.seal()
		last, count := g.index.lastPosition(), len(g.index.entries)
		g.thinIndex()
		if g.index.lastPosition() != last || len(g.index.entries) != (count+1)/2 ||
			g.times.last().timestamp != g.maxTimestamp || len(g.times.entries) > count/2+2 {
			t.Fatalf("%d entries became %v and %v", count, g.index.entries, g.times.entries)
		}
		for _, e := range g.index.entries {
			times := g.times
			times.truncate(int64(e.relative) + 1)
			if want := slices.Max(timestamps[:e.relative+1]); times.last().timestamp != want {
				t.Fatalf("up to %v the time index has %v, want %d", e, times.entries, want)
			}
		}
	})
}

func TestIndexesStayWithinTheirLimit(t *testing.T) {
	const limit, batches = 600, 1000
	for _, segmentBytes := range []int32{5000, 1 << 20} {
		n, c := newNode(t, 1), DefaultLogConfig()
		c.SegmentBytes, c.IndexIntervalBytes = segmentBytes, 0
		o := n.options(c)
		o.held = &heldMemory{indexes: indexMemory{limit: limit}}
		l := n.open(o)
		expectWithin := func(when string) {
			t.Helper()
			n.world.RunUntil(n.world.Now().Add(time.Second))
			bytes := int64(0)
			for _, g := range l.segments.all() {
				bytes += g.indexBytes()
			}
			if bytes > 2*limit { // a segment that is not settled yet keeps its indexes
				t.Fatalf("segment.bytes=%d, %s: the indexes take %d bytes", segmentBytes, when, bytes)
			}
		}
		for i := range int64(batches) {
			n.append(l, batch(0, 0, 1, 10, i), 0)
		}
		expectWithin("after the appends")
		l.recent.releaseAll()
		for offset := int64(0); offset < batches; offset += 7 {
			got, err := n.read(l, ReadRequest{Offset: offset, UpTo: batches, MinOneBatch: true})
			if err != nil || split(t, got)[0].BaseOffset() != offset {
				t.Fatalf("the read at %d is wrong: %v", offset, err)
			}
			expectWithin("after a read")
		}
		n.must("close", l.Close)
		if m := o.held; m.indexes.bytes != 0 || len(m.indexes.counted) > 0 || m.segments.local != 0 {
			t.Errorf("a closed log still counts: %+v, %+v", m.indexes, m.segments)
		}
	}
}

func TestLargeSegmentsLoadTheirIndexesInTurns(t *testing.T) {
	n, c := newNode(t, 1), DefaultLogConfig()
	c.SegmentBytes, c.MaxMessageBytes = largeSegment*3/2, 2*largeSegment
	l := n.open(n.options(c))
	for range 6 {
		n.append(l, batch(0, 0, 2, largeSegment/2, 0), 0)
	}
	n.world.RunUntil(n.world.Now().Add(time.Second))
	l.home = oneDir(n.env)[0]
	left, isOver := 5, false
	for _, g := range l.segments.all()[:left] {
		g.evictIndex()
		l.withIndex(g, func(err error) {
			if left--; err != nil || !g.indexed {
				t.Errorf("segment %d has no index: %v", g.base, err)
			}
			isOver = left == 0
		})
	}
	if waiting := len(l.home.indexLoads.waiting); waiting != left-indexLoads {
		t.Errorf("%d of %d loads wait", waiting, left)
	}
	n.run("the loads", &isOver)
}
