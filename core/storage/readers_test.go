package storage

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
)

// eachDamage runs a test with each kind of damage in the batch with an index.
func eachDamage(t *testing.T, i int, test func(t *testing.T, r *rotting)) {
	for name, damage := range map[string]func(r *rotting){ // order: cases are independent
		"offset too high": func(r *rotting) { r.flip(i, 6, 0) },
		"offset too low":  func(r *rotting) { r.flip(i, 7, 3) },
		"epoch":           func(r *rotting) { r.flip(i, 15, 3) },
		"timestamp":       func(r *rotting) { r.flip(i, 41, 1) },
		"sector":          func(r *rotting) { r.disk.MakeUnreadable(r.locate(i, 30)) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRotting(t, 1, 40)
			damage(r)
			test(t, r)
			if r.wait(); len(r.l.CorruptRanges()) != 1 || r.l.down() != nil {
				t.Errorf("corrupt ranges %v, log %v", r.l.CorruptRanges(), r.l.down())
			}
		})
	}
}

func TestTimestampLookupFailsAtACorruptBatch(t *testing.T) {
	eachDamage(t, 5, func(t *testing.T, r *rotting) {
		err := r.await("lookup", func(done func(error)) {
			r.l.OffsetForTimestamp(r.good[5].MaxTimestamp(), r.l.next,
				func(_, _ int64, _ int32, err error) { done(err) })
		})
		if !isCorruption(err) {
			t.Errorf("got %v", err)
		}
	})
}

func TestExportReportsACorruptBatch(t *testing.T) {
	eachDamage(t, 5, func(t *testing.T, r *rotting) {
		err := r.await("export", func(done func(error)) {
			r.l.Export(0, func(_ *ExportedSegment, err error) { done(err) })
		})
		if !errors.Is(err, ErrCorrupt) {
			t.Errorf("got %v", err)
		}
	})
}

func TestCleanerReportsACorruptBatch(t *testing.T) {
	eachDamage(t, 5, func(t *testing.T, r *rotting) {
		r.l.config.Compact = true
		cfg := DefaultCleanerConfig()
		r.must("clean", func(done func(error)) {
			dirtyRangeOf(r.l).clean(&cfg, func() { done(nil) })
		})
		if r.l.cleaned != 0 {
			t.Errorf("cleaned up to %d", r.l.cleaned)
		}
	})
}

func TestUnverifiedReadSkipsNoBatchWithAWrongOffset(t *testing.T) {
	for _, at := range []int{6, 7} {
		r := newRotting(t, 1, 40)
		r.l.recent.releaseAll()
		r.flip(5, at, 3)
		request := ReadRequest{Offset: r.good[5].BaseOffset(), UpTo: r.l.next, MaxBytes: 1000}
		if b, err := r.read(r.l, request); !errors.Is(err, ErrCorrupt) {
			t.Errorf("byte %d: read %d bytes, %v", at, len(b), err)
		}
	}
}

func TestSegmentThatCannotBeSentIsReadIntoMemory(t *testing.T) {
	n, m, _ := scrubScene(t)
	l := m.Get(testPartition)
	request := ReadRequest{UpTo: l.next, MaxBytes: 1000}
	s, _ := l.Read(request, nil)
	m.OnRegionError(&network.RegionError{Region: s.Chunks[0].Region, Err: disk.ErrIO})
	s.Release()
	n.must("read", func(done func(error)) {
		l.Read(request, func(got Slice, err error) { s = got; done(err) })
	})
	if s.Len == 0 || s.Chunks[0].Region.File != nil {
		t.Errorf("read %+v", s)
	}
}

// A truncation meets a corrupt first batch of a transaction, which is aborted before the repair.
func TestProducerStatesAreDerivedAgainAfterARepair(t *testing.T) {
	run := func(isCorrupt bool) *Log {
		r := &rotting{node: newNode(t, 1)}
		r.l = r.open(r.options(smallConfig()))
		b := record.NewBuilder(nil, record.BatchOptions{ProducerID: 7, Transactional: true})
		b.Append(1000, nil, make([]byte, 300))
		r.append(r.l, b.Build(), 0)
		for i := range int32(3) {
			r.append(r.l, producerBatch(0, 0, 1, 30, 1000, 8, 0, i), 0)
		}
		if r.good = r.content(r.l); isCorrupt {
			r.flip(0, 50, 0) // the producer id
		}
		r.must("truncate", func(done func(error)) { r.l.TruncateTo(3, done) })
		marker := record.BuildMarker(7, 0, record.Marker{}, 1000)
		marker.SetBaseOffset(3)
		marker.SetLeaderEpoch(0)
		r.must("abort", func(done func(error)) { r.l.AppendAsFollower(marker, nil, done) })
		r.l.SetHighWatermark(4)
		if r.wait(); r.l.incomplete.is != isCorrupt {
			t.Fatalf("incomplete: %+v", r.l.incomplete)
		}
		r.must("repair", func(done func(error)) {
			r.l.Repair(r.source(r.good), func(_ int, err error) { done(err) })
		})
		r.sleep(time.Second)
		return r.l
	}
	got, want := run(true), run(false)
	if !reflect.DeepEqual(got.Producers(), want.Producers()) || got.incomplete.is {
		t.Errorf("producers %+v, want %+v", got.Producers(), want.Producers())
	}
	if a, b := got.AbortedTxns(0, 4), want.AbortedTxns(0, 4); len(b) != 1 || !reflect.DeepEqual(a, b) {
		t.Errorf("aborted transactions %+v, want %+v", a, b)
	}
}
