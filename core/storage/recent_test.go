package storage

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/network"
)

func TestLogsShareTheMemoryOfTheirUncommittedBatches(t *testing.T) {
	const size = 256 << 10
	var all heldMemory
	logs := make([]recent, 20)
	held := 0 // batches whose frame is not free
	for round := range 40 {
		for i := range logs {
			r := &logs[i]
			r.all = &all
			held++
			b := batch(int64(round), 0, 1, size, 1)
			f := network.NewFrame(b, func(*network.Frame) { held-- })
			r.push(b, nil, 0, f)
			f.Release() // the request's own reference
			if r.bytes > mostBytes {
				t.Fatalf("a log holds %d bytes", r.bytes)
			}
		}
		if limit := allBytes + len(logs)*ownBytes; all.bytes > limit {
			t.Fatalf("all hold %d bytes, more than %d", all.bytes, limit)
		}
	}
	if all.bytes < allBytes/2 {
		t.Errorf("only %d bytes are held where %d may", all.bytes, allBytes)
	}
	for i := range logs {
		logs[i].releaseAll()
	}
	if held != 0 || all.bytes != 0 {
		t.Errorf("%d frames and %d bytes are left", held, all.bytes)
	}
}

func TestUnwrittenBatchesAfterAGapAreNotOnDisk(t *testing.T) {
	g := &segment{size: 500}
	l := &Log{fetchable: 13}
	l.recent.pushStored(&record.Header{BaseOffset: 12}, g, 0)
	l.recent.pushStored(&record.Header{BaseOffset: 20}, g, 141)
	for _, state := range []string{"remembered", "forgotten"} {
		if size := l.writtenSize(g); size != 141 {
			t.Errorf("the last written batch is %s: %d bytes count as written, want 141", state, size)
		}
		l.recent.forget(1, l.fetchable)
	}
}

// The disk has answered only some of the earlier steps, and the ring may have forgotten the rest.
func TestTruncationsIntoGapsKeepTheBatchesBelow(t *testing.T) {
	for seed := range uint64(1000) {
		n, r := newNode(t, seed), rand.New(rand.NewPCG(seed, 0))
		m := n.smallManager()
		l, ignore := n.smallLog(m), func(error) {}
		var want []int64
		for range 10 {
			if end := l.NextOffset(); end < 12 || r.IntN(2) == 0 {
				base := end + 10*r.Int64N(2)
				l.AppendAsFollower(batch(base, 0, 1, 1, 1), nil, ignore)
				want = append(want, base)
			} else {
				at := end - 1 - r.Int64N(8)
				l.TruncateTo(at, ignore)
				want = slices.DeleteFunc(want, func(base int64) bool { return base >= at })
			}
			for range r.IntN(3) * r.IntN(20) {
				n.world.Step()
			}
			l.recent.forget(r.IntN(3), l.written)
		}
		last := batch(l.NextOffset(), 0, 1, 1, 1)
		n.must("append", func(done func(error)) { l.AppendAsFollower(last, nil, done) })
		n.must("shutdown", m.Shutdown)
		var got []int64
		for _, b := range n.content(n.smallManager().Get(testPartition)) {
			got = append(got, b.BaseOffset())
		}
		if want = append(want, last.BaseOffset()); !slices.Equal(got, want) {
			t.Fatalf("seed %d: the log has batches at %v, want %v", seed, got, want)
		}
	}
}
