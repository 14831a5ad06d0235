package fuzz

import (
	"math"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

func behavioursOf(kinds ...event.Kind) map[run.Behaviour]struct{} {
	seen := map[run.Behaviour]struct{}{}
	for _, k := range kinds {
		seen[run.Behaviour{Now: k}] = struct{}{}
	}
	return seen
}

// Of four runs, two have shown what no other has; in whatever order they are added.
func TestNoveltyIsTheShareOfRunsThatAloneShowSomething(t *testing.T) {
	runs := []map[run.Behaviour]struct{}{
		behavioursOf(event.BecameLeader, event.Truncated),
		behavioursOf(event.BecameLeader),
		behavioursOf(event.BecameLeader, event.Diverged, event.DiskFull),
		behavioursOf(event.DiskFull),
	}
	for first := range runs {
		n := Novelty{}
		for i := range runs {
			at := (first + i) % len(runs)
			n.add(uint64(at), runs[at])
		}
		share, low, high := n.Chance()
		if share != 0.5 || math.Abs(low-0.150) > 0.001 || math.Abs(high-0.850) > 0.001 || n.JSON().Behaviours != 4 {
			t.Errorf("from %d on: %.3f (%.3f to %.3f) of %+v", first, share, low, high, n.JSON())
		}
	}
}

func TestMoreSeedsLeaveLessThatIsNew(t *testing.T) {
	kind := schedule.Variant{Kind: "small-corruption"} // all kinds together need thousands of seeds
	few := RunFuzz(FuzzOptions{From: 1, Seeds: 4, Workers: 2, Variant: kind})
	more := RunFuzz(FuzzOptions{From: 1, Seeds: 150, Workers: 2, Variant: kind})
	a, _, _ := few.Novelty.Chance()
	b, _, _ := more.Novelty.Chance()
	if few.Novelty.Runs != 4 || a < 0.8 || b > 0.9*a {
		t.Errorf("%.2f after 4 seeds, %.2f after 150", a, b)
	}
}
