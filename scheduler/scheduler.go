// Package scheduler is the seam of time and turns: what a broker may know of clocks, timers and
// work elsewhere.
//
// One loop owns one broker. Every callback of every seam runs on that loop, one at a time; a turn
// is one such callback plus what it deferred. No callback runs inside the call that took it.
//
// scheduler/virtual drives many loops from one seeded queue; scheduler/wall drives one loop from
// the real clock.
//
// # Callbacks
//
// A function that has to wait takes a last argument named done.
//
//   - Unlike a seam, a function of the core may call done before it returns, if its comment says
//     so. Produce and Fetch do.
//   - Callbacks come in any order that the seam allows: two writes in flight, or two pieces of work
//     off the loop, may complete in either order. Frames of one connection keep theirs. The
//     simulator draws the order from the seed, so code that relies on more fails in some seed.
//   - A callback first compares what it captured (leader epoch, log, connection) with the current
//     state. The broker may have stopped leading meanwhile.
//   - Work off the loop gets bytes and returns values. It never touches a broker's state.
//   - A failed fsync takes the log directory offline. The file is never retried.
//
// # Buffers
//
//   - The bytes of a received network.Frame belong to the network. Code that keeps them after the
//     callback calls Retain, and later Release.
//   - A frame counts against the memory budget until Settle or its last Release. A cache holds it
//     with Pin, and counts it itself.
//   - A buffer that was given to a disk or a connection is not touched until done has run.
//   - A disk.Region lets the daemon send a file's bytes without reading them. It may cover only
//     records below the high watermark, which no longer change.
package scheduler

import "time"

// Instant is nanoseconds since the loop started; monotonic.
type Instant int64

// Add returns the instant d after t.
func (t Instant) Add(d time.Duration) Instant { return t + Instant(d) }

// Sub returns the duration from u to t.
func (t Instant) Sub(u Instant) time.Duration { return time.Duration(t - u) }

// Timer runs its function once, on the loop, unless stopped.
type Timer interface {
	// Stop reports whether the timer was still armed. After Stop returns the function does not
	// run, even if it was due.
	Stop() bool
	// Reset arms the timer anew, d from now, whether it had fired, was stopped or is armed.
	Reset(d time.Duration)
}

// Clock tells the time of the current turn.
type Clock interface {
	// Now is when the current turn began; it stands still within a turn.
	Now() Instant
	// UnixMilli is the wall clock in milliseconds. It may jump either way: for record timestamps
	// and retention only, never for timeouts.
	UnixMilli() int64
	// AfterFunc runs f on the loop, d from now or later, never within this call.
	AfterFunc(d time.Duration, f func()) Timer
}

// Loop is what a broker sees of its scheduler.
type Loop interface {
	Clock
	// Defer runs f at the end of this turn, before the next event: the place for group commit.
	// A deferred f may defer again; those run in the same turn, after it.
	Defer(f func())
	// Offload runs work off the loop and then done on it. Offloads complete in any order. work
	// must not touch broker state: it gets bytes and leaves values for done.
	Offload(work, done func())
}

// Poster hands a function to a loop from anywhere. It never blocks. It is for disk and network
// implementations; the core never sees it.
type Poster interface {
	Post(f func())
}
