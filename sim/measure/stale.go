package measure

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler"
)

// Stretch is the time from one fetch response to a later one, or to itself.
type Stretch struct{ From, To scheduler.Instant }

// StaleStretches returns when the i-th consumer got the responses that StaleReads counts. A stretch
// ends before the next response that is not one of them.
func (w *Watch) StaleStretches(i int) (all []Stretch) {
	c := &w.consumers[i]
	window := w.window()
	wasStale := false
	for _, t := range c.answers {
		_, isStale := slices.BinarySearch(c.staleAt, t)
		isStale = isStale && window.has(t)
		switch {
		case isStale && wasStale:
			all[len(all)-1].To = t
		case isStale:
			all = append(all, Stretch{t, t})
		}
		wasStale = isStale
	}
	return all
}
