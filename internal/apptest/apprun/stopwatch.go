package apprun

import "time"

// leastShare bounds each wait: a limit takes at most four times as long by the wall clock. So an
// application that spins is found stuck, too.
const leastShare = 0.25

// stopwatch measures the time in which the application could have run. It discounts the time in
// which the machine was too busy for the run itself, or for the application's threads.
type stopwatch struct {
	last      time.Time // of lap
	sampledAt time.Time
	waited    map[*process]time.Duration // for a CPU, at sampledAt
	starved   float64                    // the share of the last sample's time
}

// lap returns the time since the last call, which the caller makes once a tick.
func (w *stopwatch) lap(processes []*process) time.Duration {
	const sampleEvery = 2 * time.Second
	now := time.Now()
	if since := now.Sub(w.sampledAt); since >= sampleEvery {
		waited := map[*process]time.Duration{}
		var longest time.Duration
		for _, p := range processes {
			waited[p] = p.WaitedForCPU()
			longest = max(longest, waited[p]-w.waited[p])
		}
		w.sampledAt, w.waited, w.starved = now, waited, float64(longest)/float64(since)
	}
	elapsed := now.Sub(w.last)
	if w.last.IsZero() {
		elapsed = 0
	}
	w.last = now
	return w.discount(elapsed)
}

// discount takes only the larger of the two delays, because one busy machine causes both.
func (w *stopwatch) discount(elapsed time.Duration) time.Duration {
	const suspended = 5 * time.Second // a longer tick is a sleep of the machine
	elapsed = min(elapsed, suspended)
	ran := min(2*tick, time.Duration(float64(elapsed)*(1-w.starved)))
	return max(ran, time.Duration(float64(elapsed)*leastShare))
}

// isStarved reports whether a further run would slow the application down.
func (w *stopwatch) isStarved() bool { return w.starved > 0.15 }
