package sharestate

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestMergeEqualsWritingEachOffset(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var counts [40]int16 // by offset; 0: no batch covers it
		var layers [2][]Batch
		for i := range layers {
			for range r.IntN(8) {
				b := Batch{First: r.Int64N(30) + 2, Count: int16(1 + r.IntN(3))}
				b.Last = b.First + r.Int64N(10) - 2
				for offset := b.First; offset <= b.Last; offset++ {
					counts[offset] = b.Count
				}
				layers[i] = append(layers[i], b)
			}
		}
		var want []Batch
		start := r.Int64N(10) + 1
		for offset := start; offset < int64(len(counts)); offset++ {
			switch {
			case counts[offset] == 0:
			case offset > start && counts[offset] == counts[offset-1]:
				want[len(want)-1].Last = offset
			default:
				want = append(want, Batch{First: offset, Last: offset, Count: counts[offset]})
			}
		}
		if got := Merge(layers[0], layers[1], start); !slices.Equal(got, want) {
			t.Fatalf("%v from %d: got %v, want %v", layers, start, got, want)
		}
	}
}
