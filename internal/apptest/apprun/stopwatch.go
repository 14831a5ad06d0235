package apprun

import "time"

// stopwatch counts the time in which the application could have run. It leaves out the time in
// which the machine was too busy for the run itself, or for the application's threads.
type stopwatch struct {
	counted time.Duration

	last      time.Time // of run
	sampledAt time.Time
	waited    map[*process]time.Duration // for a CPU, at sampledAt
	starved   float64                    // the share of the last sample's time
}

func (w *stopwatch) reset() { w.counted = 0 }

// run counts the time since the last call, which the caller makes once a tick.
func (w *stopwatch) run(processes []*process) {
	const sampleEvery = time.Second
	now := time.Now()
	if since := now.Sub(w.sampledAt); since >= sampleEvery && w.counted > 0 {
		waited := map[*process]time.Duration{}
		var longest time.Duration
		for _, p := range processes {
			waited[p] = p.WaitedForCPU()
			longest = max(longest, waited[p]-w.waited[p])
		}
		w.sampledAt, w.waited, w.starved = now, waited, float64(longest)/float64(since)
	}
	w.count(now.Sub(w.last))
	w.last = now
}

// count adds at least a tenth of a tick's time, so that an application that spins is found stuck.
func (w *stopwatch) count(elapsed time.Duration) {
	w.counted += time.Duration(float64(min(elapsed, 2*tick)) * max(1-w.starved, 0.1))
}
