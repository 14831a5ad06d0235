package yield_test

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

func TestTurnsAreBoundedAndKeepTheOrderOfSteps(t *testing.T) {
	lengths := []int{0, 3 * yield.Slice, 1, 0, yield.Slice - 1, 0}
	walk := func(p *yield.Pace, log *[][2]int) {
		p.Nested(len(lengths), func(i int) (int, func(int)) {
			*log = append(*log, [2]int{i, -1})
			return lengths[i], func(j int) { *log = append(*log, [2]int{i, j}) }
		}, func() { *log = append(*log, [2]int{-1, -1}) })
	}
	w := virtual.New(1)
	e := &env.Env{Loop: w.Node(1)}
	var atOnce, paced [][2]int
	if walk(yield.For(e, yield.Slice), &atOnce); len(atOnce) != 4*yield.Slice+len(lengths)+1 {
		t.Fatalf("a small request made %d steps within the call", len(atOnce))
	}
	walk(yield.For(e, yield.Slice+1), &paced)
	for before := 0; w.Step(); before = len(paced) {
		if len(paced)-before > yield.Slice {
			t.Fatalf("%d steps in one turn", len(paced)-before)
		}
	}
	if !slices.Equal(paced, atOnce) {
		t.Error("the steps differ from those of a small request")
	}
}
