package daemon

import (
	"cmp"
	"sync"
	"time"
)

const (
	// restFactor is the pause between two runs, as a multiple of the time that the first took.
	restFactor = 4
	maxRest    = time.Second
)

// coalescer shares an expensive computation among concurrent callers. However many there are, one
// computation runs at a time and one waits, with a pause in between. Each caller gets the result
// of a run that began after its call, so it sees all that happened before.
type coalescer[T any] struct {
	compute func() T
	maxRest time.Duration // replaces the constant, for a computation that mostly waits

	mu      sync.Mutex
	next    *run[T] // has not begun; new callers join it
	running sync.Mutex
	rested  time.Time // the end of the pause; guarded by running
}

// run is one computation. Its result is valid once done is closed.
type run[T any] struct {
	done   chan struct{}
	result T
}

// join returns the next run.
func (c *coalescer[T]) join() *run[T] {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next == nil {
		c.next = &run[T]{done: make(chan struct{})}
		go c.execute(c.next)
	}
	return c.next
}

func (c *coalescer[T]) execute(r *run[T]) {
	c.running.Lock()
	defer c.running.Unlock()
	time.Sleep(time.Until(c.rested))
	c.mu.Lock()
	c.next = nil
	c.mu.Unlock()
	began := time.Now()
	r.result = c.compute()
	c.rested = time.Now().Add(min(restFactor*time.Since(began), cmp.Or(c.maxRest, maxRest)))
	close(r.done)
}

// wait returns the result, or false after the timeout. The run continues in that case.
func (r *run[T]) wait(timeout time.Duration) (result T, ok bool) {
	select {
	case <-r.done:
		return r.result, true
	case <-time.After(timeout):
		return result, false
	}
}
