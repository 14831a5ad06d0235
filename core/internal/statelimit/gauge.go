package statelimit

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// Gauge counts one part of a kind, such as the offsets in one partition of __consumer_offsets.
//
// The owner keeps no running sum, which a forgotten path would falsify. It adds estimates, and the
// gauge replaces them by a walk over the state: soon after a change, and before a decision if the
// estimates have added an eighth. So the walks cost a constant for each added byte.
type Gauge struct {
	ledger  *Ledger
	kind    Kind
	measure func() int64

	measured, added int64
	// The ledger has (measured + added) * times / over, which is charged.
	times, over, charged int64

	timer    scheduler.Timer // nil unless a walk is due
	isClosed bool
}

// NewGauge returns a gauge of no bytes. measure returns the bytes of the state.
func (l *Ledger) NewGauge(kind Kind, measure func() int64) *Gauge {
	if l == nil {
		return nil
	}
	return &Gauge{ledger: l, kind: kind, measure: measure, times: 1, over: 1}
}

// Main returns the gauge for the part of a kind that belongs to no coordinator.
func (l *Ledger) Main(kind Kind) *Gauge {
	if l == nil {
		return nil
	}
	return l.kinds[kind].main
}

// Watch replaces the gauge's walk, and runs it.
func (g *Gauge) Watch(measure func() int64) {
	if g != nil {
		g.measure = measure
		g.Recount()
	}
}

// Admit decides whether the present client may add some bytes, and counts them if so. The owner
// must add the state before it calls Admit again.
func (g *Gauge) Admit(want Want, bytes int64) *Rejection {
	if g == nil || bytes <= 0 {
		return nil
	}
	if g.added > g.measured/8 {
		g.Recount()
	}
	rejection := g.ledger.Admit(g.kind, want, bytes*g.times/g.over)
	if rejection == nil {
		g.Add(bytes)
	}
	return rejection
}

// Add counts bytes that need no admission.
func (g *Gauge) Add(bytes int64) {
	if g != nil {
		g.added += bytes
		g.charge()
		g.Touch()
	}
}

// Touch says that the state may have changed. A large state waits longer for its walk, so that the
// walks take a fixed part of the time.
func (g *Gauge) Touch() {
	if g == nil || g.timer != nil || g.isClosed {
		return
	}
	pause := max(time.Second, time.Duration(g.measured>>20)*100*time.Millisecond)
	g.timer = g.ledger.loop.AfterFunc(pause, func() {
		g.timer = nil
		g.Recount()
	})
}

// Recount walks over the state now.
func (g *Gauge) Recount() {
	if g != nil && !g.isClosed {
		g.measured, g.added = g.measure(), 0
		g.charge()
	}
}

// Scale has the ledger count each byte times/over times.
func (g *Gauge) Scale(times, over int) {
	if g != nil {
		g.times, g.over = int64(times), int64(over)
		g.charge()
	}
}

// Close takes the gauge's bytes out of the ledger.
func (g *Gauge) Close() {
	if g == nil {
		return
	}
	if g.timer != nil {
		g.timer.Stop()
	}
	g.isClosed, g.times = true, 0
	g.charge()
}

func (g *Gauge) charge() {
	was := g.charged
	g.charged = (g.measured + g.added) * g.times / g.over
	if g.charged != was {
		g.ledger.change(g.kind, g.charged-was)
	}
}
