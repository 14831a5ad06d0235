package measure

import (
	"slices"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
)

// window is the time during which requests count for availability. It has at least one interval.
// Intervals may overlap or be empty.
type window []interval

// interval includes from and excludes to.
type interval struct{ from, to scheduler.Instant }

// window has an interval for each fault, or the whole run if there is no fault. The healthy time
// between two faults is left out, because it would dilute their effect.
func (w *Watch) window() (all window) {
	for i := range w.schedule.Faults {
		f := &w.schedule.Faults[i]
		if !isFailure(*f) {
			continue
		}
		from, to := w.began.Add(f.At), w.began.Add(f.At+f.For)
		switch {
		case f.Ended > 0:
			to = from.Add(f.Ended)
		case f.Permanent, f.On != "", f.Until != "", f.Every > 0, f.Kind.TakesMessage():
			// Its times are not known.
			to = w.end()
		}
		all = append(all, interval{min(from, w.end()), min(to, w.end())})
	}
	if len(all) == 0 {
		return window{{w.began, w.end()}}
	}
	return all
}

// isFailure is false for a standby, which only reads from the cluster.
func isFailure(f schedule.Fault) bool { return f.Kind != schedule.Standby }

func (w window) start() scheduler.Instant {
	first := w[0].from
	for _, x := range w {
		first = min(first, x.from)
	}
	return first
}

func (w window) has(t scheduler.Instant) bool {
	return slices.ContainsFunc(w, func(x interval) bool { return x.from <= t && t < x.to })
}

// count returns how many of the instants are in the window.
func (w window) count(instants []scheduler.Instant) (n int) {
	for _, t := range instants {
		if w.has(t) {
			n++
		}
	}
	return n
}
