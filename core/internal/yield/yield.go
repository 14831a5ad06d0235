// Package yield spreads the work for a large request over many turns of the loop.
package yield

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/env"
)

// Slice is the number of steps in one turn. A step handles one element of a request, in 0.1 to
// 30 µs. Steps are counted because no decision of the core may depend on the real time.
const Slice = 512

// Pace runs the work for one large request. Its methods call their arguments in later turns, so a
// step must look up again what may have changed since the step before.
//
// A nil Pace is that of a small request: its methods do everything before they return.
type Pace struct {
	env   *env.Env
	slice int
	pause time.Duration // before each turn
	spent time.Duration
}

// For returns the Pace of a request with so many elements.
func For(e *env.Env, elements int) *Pace {
	if slice := e.Buggify.Threshold("yield/slice", Slice); elements > slice {
		return &Pace{env: e, slice: slice}
	}
	// With more elements, the pauses would add up to a timeout.
	if x := e.Buggify; elements <= 32 && x.Fires(buggify.TinySlices) {
		pause := x.Delay(buggify.TinySlices, 50*time.Millisecond/time.Duration(elements+1))
		return &Pace{env: e, slice: x.Pick(buggify.TinySlices, 3), pause: pause}
	}
	return nil
}

// Each calls step for 0 to n-1 in order, and then done.
func (p *Pace) Each(n int, step func(i int), done func()) {
	p.Nested(1, func(int) (int, func(int)) { return n, step }, done)
}

// Nested is Each for n arrays, such as the partitions of n topics. open is a step too. It returns
// the length of array i and the step for its elements.
func (p *Pace) Nested(n int, open func(i int) (int, func(j int)), done func()) {
	if p == nil {
		for i := range n {
			length, step := open(i)
			for j := range length {
				step(j)
			}
		}
		done()
		return
	}
	var i, j, length int
	var step func(int)
	var turn func()
	turn = func() {
		began := p.stopwatch()
		for range p.slice {
			if j < length {
				step(j)
				j++
			} else if i < n {
				length, step = open(i)
				i, j = i+1, 0
			}
		}
		p.spent += p.stopwatch() - began
		if j < length || i < n {
			p.env.Loop.AfterFunc(p.pause, turn)
		} else {
			p.env.Loop.AfterFunc(p.pause, done)
		}
	}
	p.env.Loop.AfterFunc(p.pause, turn)
}

// Aside runs work off the loop, and then done. work may touch only the request and its response.
func (p *Pace) Aside(work, done func()) {
	if p == nil {
		work()
		done()
		return
	}
	var took time.Duration
	p.env.Loop.Offload(func() {
		began := p.stopwatch()
		work()
		took = p.stopwatch() - began
	}, func() {
		p.spent += took
		done()
	})
}

// Spent is the time of all work so far that ran in later turns or off the loop, for quotas.
func (p *Pace) Spent() time.Duration {
	if p == nil {
		return 0
	}
	return p.spent
}

func (p *Pace) stopwatch() time.Duration {
	if p.env.Stopwatch == nil {
		return 0
	}
	return p.env.Stopwatch()
}
