package budget

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// Share is a number of bytes that many connections take from. Any goroutine may use it.
//
// The more a connection holds, the sooner it must wait, so large requests cannot block small ones:
//
//	the connection would hold    the share may fill up to
//	at most 6 KiB                5/4 of its limit
//	at most 1/32 of the limit    its limit
//	more (bulk)                  7/8 of its limit, in order of arrival
type Share struct {
	name, origin string
	limit        int64
	largest      int64 // request that is admitted; see Charge

	used   atomic.Int64
	wakeAt atomic.Int64 // some waiter fits when used has fallen to this; noWaiter: there is none
	closed atomic.Int64

	mu      sync.Mutex
	waiters []*waiter // in order of arrival
}

const (
	smallHolding = 6 << 10
	noWaiter     = math.MinInt64
)

type waiter struct {
	holding *Holding
	n       int64
	granted chan struct{}
}

func newShare(name string, limit int64, origin string) *Share {
	s := &Share{name: name, limit: limit, largest: limit, origin: origin}
	s.wakeAt.Store(noWaiter)
	return s
}

// Usage is the state of a share at one moment.
type Usage struct {
	Name        string
	Used, Limit int64 // bytes
	Waiting     int   // connections that are not read until there is room
	Closed      int64 // connections that were closed for this share since the start
}

// Usage returns the state of the share.
func (s *Share) Usage() Usage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Usage{s.name, s.used.Load(), s.limit, len(s.waiters), s.closed.Load()}
}

// Limit is the size of the share in bytes.
func (s *Share) Limit() int64 { return s.limit }

// Largest is the size of the largest request that is admitted.
func (s *Share) Largest() int64 { return s.largest }

// CanEverTake reports whether a request of n bytes is admitted when there is room.
func (s *Share) CanEverTake(n int64) bool { return n <= s.largest }

// Charge is what to take for a request of n bytes. Some shares admit requests above their limit.
// Such a request takes more than half of the share, so only one is in memory at a time, and smaller
// requests continue beside it.
func (s *Share) Charge(n int64) int64 {
	if n > s.limit && s.largest > s.limit {
		return s.limit / 8 * 5
	}
	return n
}

// HasWaiters reports whether a connection waits for room.
func (s *Share) HasWaiters() bool { return s.wakeAt.Load() != noWaiter }

// IsFull reports whether the share is used up.
func (s *Share) IsFull() bool { return s.used.Load() >= s.limit }

// Admits reports whether n bytes that are allocated already, a response, may stay in memory.
func (s *Share) Admits(n int64) bool {
	used := s.used.Load()
	if s.largest > s.limit {
		return used < 4*s.limit // the responses to followers mostly refer to the same batches
	}
	return used < s.limit || n <= s.limit/32 && used < 2*s.limit
}

// Add counts n bytes that cannot wait, or returns them if n is negative. It wakes no waiter, so it
// is for shares without a Holding.
func (s *Share) Add(n int64) { s.used.Add(n) }

// TakeBelow takes n bytes if the share then has at most ceiling in use.
func (s *Share) TakeBelow(n, ceiling int64) bool {
	for {
		used := s.used.Load()
		if used+n > ceiling {
			return false
		}
		if s.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// Closing counts a connection that is closed for this share, and returns the reason, followed by
// the limit.
func (s *Share) Closing(why string) string {
	s.closed.Add(1)
	limit := fmt.Sprintf("the limit of %s is %d bytes (%s)", s.name, s.limit, s.origin)
	if s.largest > s.limit && s.largest < math.MaxInt64 {
		limit += fmt.Sprintf(", or %d bytes for a single request", s.largest)
	}
	return why + "; " + limit
}

// ceiling is how full the share may become by n bytes for a connection that holds held bytes.
func (s *Share) ceiling(held, n int64) (ceiling int64, isBulk bool) {
	switch {
	case held+n <= smallHolding:
		return s.limit + s.limit/4, false
	case held+n <= s.limit/32:
		return s.limit, false
	}
	return max(s.limit-s.limit/8, n+s.limit/8), true
}

// grant admits the waiters that fit. It holds mu.
func (s *Share) grant() {
	for {
		wakeAt, bulkWaits := int64(noWaiter), false
		s.waiters = slices.DeleteFunc(s.waiters, func(w *waiter) bool {
			ceiling, isBulk := s.ceiling(w.holding.held.Load(), w.n)
			if isBulk && bulkWaits {
				return false
			}
			if s.TakeBelow(w.n, ceiling) {
				w.holding.held.Add(w.n)
				close(w.granted)
				return true
			}
			wakeAt, bulkWaits = max(wakeAt, ceiling-w.n), bulkWaits || isBulk
			return false
		})
		// A Release between the scan and this store has seen the old value, and has not granted.
		if s.wakeAt.Store(wakeAt); s.used.Load() > wakeAt {
			return
		}
	}
}

// Holding is what one connection holds of a share. One goroutine takes; any may release.
type Holding struct {
	*Share
	held  atomic.Int64
	waits atomic.Bool
}

// Held is the bytes that were taken and not released.
func (h *Holding) Held() int64 { return h.held.Load() }

// TryTake takes n bytes if that needs no wait.
func (h *Holding) TryTake(n int64) bool {
	ceiling, isBulk := h.ceiling(h.held.Load(), n)
	if isBulk && h.HasWaiters() || !h.TakeBelow(n, ceiling) {
		return false
	}
	h.held.Add(n)
	return true
}

// Take waits until it has taken n bytes. It returns false, with nothing taken, if ctx ends first.
// It calls queued once HasWaiters counts this request.
func (h *Holding) Take(ctx context.Context, n int64, queued func()) bool {
	w := &waiter{holding: h, n: n, granted: make(chan struct{})}
	h.waits.Store(true)
	defer h.waits.Store(false)
	h.mu.Lock()
	h.waiters = append(h.waiters, w)
	h.grant()
	h.mu.Unlock()
	queued()
	select {
	case <-w.granted:
		return true
	case <-ctx.Done():
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.Index(h.waiters, w)
	if i < 0 {
		return true // granted meanwhile
	}
	h.waiters = slices.Delete(h.waiters, i, i+1)
	h.grant() // it may have been the first bulk request
	return false
}

// Release returns n bytes.
func (h *Holding) Release(n int64) {
	if h.held.Add(-n) < 0 {
		panic("budget: a connection released more than it took")
	}
	// A waiter that holds less than before may have a higher ceiling.
	if h.used.Add(-n) <= h.wakeAt.Load() || h.waits.Load() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.grant()
	}
}
