package tier

import (
	"testing"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"pgregory.net/rapid"
)

// history is a log as the leader epoch of each offset.
type history []int32

func (h history) epochs(from int) (all []storage.EpochEntry) {
	for i := from; i < len(h); i++ {
		if i == from || h[i] != h[i-1] {
			all = append(all, storage.EpochEntry{Epoch: h[i], Start: int64(i)})
		}
	}
	return all
}

// grow appends records of a new epoch, after a truncation.
func (h history) grow(t *rapid.T, epoch int32) history {
	kept := h[:rapid.IntRange(len(h)/2, len(h)).Draw(t, "kept")]
	grown := append(history(nil), kept...)
	for range rapid.IntRange(1, 8).Draw(t, "appended") {
		grown = append(grown, epoch)
	}
	return grown
}

func TestSharedEndIsWhereTheRecordsDiffer(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		logs := []history{history{}.grow(t, 0), nil}
		logs[1] = logs[0]
		for epoch := range int32(6) {
			parent := logs[rapid.IntRange(0, len(logs)-1).Draw(t, "parent")]
			logs = append(logs, parent.grow(t, epoch+1))
		}
		own := rapid.SampledFrom(logs).Draw(t, "own")
		copied := rapid.SampledFrom(logs).Draw(t, "copied")
		start := rapid.IntRange(0, len(copied)-1).Draw(t, "start")
		end := rapid.IntRange(start+1, len(copied)).Draw(t, "end")
		s := &segment{Segment: remotelog.Segment{Start: int64(start), End: int64(end - 1)}}
		for _, e := range copied[:end].epochs(start) {
			s.Epochs = append(s.Epochs, remotelog.Epoch{Epoch: e.Epoch, Start: e.Start})
		}
		want := 0
		for i := start; i < min(end, len(own)) && own[i] == copied[i]; i++ {
			want = i + 1
		}
		if got := sharedEnd(s, own.epochs(0), int64(len(own))); got != int64(want) {
			t.Fatalf("[%d, %d) of %v in %v: shared up to %d, want %d", start, end, copied, own, got, want)
		}
	})
}

func drawPieces(t *rapid.T) []piece {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) piece {
		start := rapid.Int64Range(0, 20).Draw(t, "start")
		end := start + rapid.Int64Range(1, 8).Draw(t, "offsets")
		return piece{start, end, 10 * (end - start)}
	}), 0, 8).Draw(t, "pieces")
}

func TestViewFindsEachOffsetThatASegmentHas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var has [30]bool
		table := newTable()
		for i, p := range drawPieces(t) {
			table.add(&segment{Segment: remotelog.Segment{
				ID: [16]byte{byte(i)}, Start: p.start, End: p.end - 1, State: remotelog.CopyFinished,
				Epochs: []remotelog.Epoch{{Start: p.start}},
			}})
			for offset := p.start; offset < p.end; offset++ {
				has[offset] = true
			}
		}
		v := newView(table.log(partitionKey{}).segments, []storage.EpochEntry{{}}, 0, 30)
		for offset := range int64(len(has)) {
			covered := offset
			for has[covered] {
				covered++
			}
			if at := v.find(offset); at >= 0 != has[offset] || v.coveredFrom(offset, anySpan) != covered {
				t.Fatalf("offset %d: span %d, covered up to %d, want %d", offset, at,
					v.coveredFrom(offset, anySpan), covered)
			}
		}
	})
}

func TestChainHasNoContainedSpanAndTheLaterOfTwoEqualCopies(t *testing.T) {
	for _, c := range []struct {
		ends []int64 // of segments that begin at the same offset
		want int
	}{{[]int64{5, 5}, 1}, {[]int64{5, 8}, 1}, {[]int64{8, 5}, 0}, {[]int64{5, 8, 8, 6}, 2}} {
		for before := range 3 {
			var v view
			add := func(start, end int64) *segment {
				s := &segment{Segment: remotelog.Segment{Start: start, End: end - 1}}
				v.add(span{s, end})
				return s
			}
			for i := range int64(before) {
				add(i, i+1)
			}
			var copies []*segment
			for _, end := range c.ends {
				copies = append(copies, add(int64(before), end))
			}
			if len(v.chain) != before+1 || v.chain[before].segment != copies[c.want] {
				t.Errorf("%v after %d segments: the chain is %v", c.ends, before, v.chain)
			}
		}
	}
}

func TestSizeIndexCountsNoByteTwiceAndTakesTheBestChoice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pieces := drawPieces(t)
		var best func(from int64) int64
		best = func(from int64) (most int64) {
			for _, p := range pieces {
				if p.start >= from {
					most = max(most, p.size+best(p.end))
				}
			}
			return most
		}
		sizes := newSizeIndex(append([]piece(nil), pieces...))
		for from := range int64(30) {
			if got := sizes.from(from); got != best(from) || got > 10*(30-from) {
				t.Fatalf("from %d: %d bytes, want %d", from, got, best(from))
			}
		}
	})
}
