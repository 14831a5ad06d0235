package async

import (
	"errors"
	"fmt"
	"testing"
)

// Each step fails in turn, and the last case has no failure. Steps end in the order of their start.
func TestTheFirstErrorIsReportedOnceAndNoStepBeginsAfterIt(t *testing.T) {
	const n = 4
	type step = func(i int, next func(error))
	for name, c := range map[string]struct {
		atOnce int
		run    func(step, func(error))
	}{
		"Sequence":     {1, func(s step, done func(error)) { Sequence(n, s, done) }},
		"Several of 1": {1, func(s step, done func(error)) { Several(n, 1, s, done) }},
		"Several of 2": {2, func(s step, done func(error)) { Several(n, 2, s, done) }},
		"Several of 9": {9, func(s step, done func(error)) { Several(n, 9, s, done) }},
		"InOrder": {1, func(s step, done func(error)) {
			var all []func(func(error))
			for i := range n {
				all = append(all, func(next func(error)) { s(i, next) })
			}
			InOrder(all, done)
		}},
	} {
		for failing := range n + 1 {
			var begun []func(error)
			var results []error
			var want error
			ended := 0
			c.run(func(_ int, next func(error)) { begun = append(begun, next) }, func(err error) {
				if results = append(results, err); ended < len(begun) {
					t.Errorf("%s: done runs before step %d has ended", name, ended)
				}
			})
			for i := 0; i < len(begun); i++ {
				var err error
				switch ended++; i {
				case failing:
					want = errors.New("the first error")
					err = want
				case failing + 2:
					err = fmt.Errorf("step %d fails too", i)
				}
				begun[i](err)
			}
			if len(results) != 1 || results[0] != want || len(begun) != min(n, failing+c.atOnce) {
				t.Errorf("%s, step %d fails: %v after %d steps", name, failing, results, len(begun))
			}
		}
	}
}
