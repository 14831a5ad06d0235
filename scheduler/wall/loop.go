// Package wall is the daemon's loop: it runs a broker's turns, one at a time, by a real clock.
//
// The loop is not one goroutine. A goroutine takes the loop, runs a batch of turns, and leaves it
// (runners.go). A goroutine that brings a request by PostAndRun also runs the turns and the short
// system calls that follow from it, so an idle broker responds without a switch of goroutines,
// which is most of what a request would cost. A busy loop makes no system call: see RunIO.
//
// The clock is benbjohnson's, so that the loop's own tests can hold it still; they move it and then
// call Do.
package wall

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/benbjohnson/clock"

	"github.com/lockstep/lockstep/scheduler"
)

// Options of a Loop.
type Options struct {
	// Workers is how many goroutines at most run the work of Offload; 0 means GOMAXPROCS.
	Workers int
	// IOPatience is how long a job of RunIO may block before the turns stop; at least 5 seconds.
	IOPatience time.Duration
}

// Loop implements scheduler.Loop and scheduler.Poster. Post, PostAndRun, Do, Stop and Busy may be called
// from anywhere; all else on the loop, or before Run.
type Loop struct {
	clk   clock.Clock
	start time.Time
	busy  atomic.Int64 // nanoseconds

	// Owned by who has taken the loop.
	turnTime time.Time
	now      scheduler.Instant // of turnTime
	timers   timerHeap
	timerSeq uint64
	deferred []func()
	inTurn   bool
	alarm    alarm
	offloads int      // work under way
	spare    []func() // memory of the batch before
	newIO    []ioJob  // of the running batch

	workers  workers
	slow     workers // of OffloadSlow
	stopped  atomic.Bool
	stopOnce sync.Once
	stop     chan struct{} // closed by Stop

	mu       sync.Mutex
	posted   []func()
	started  bool            // Run was called
	taken    bool            // a goroutine runs turns
	timerDue bool            // a timer may be due
	barriers []chan struct{} // closed when the loop has nothing left to do
	runners  runners
	io       ioQueue
}

var (
	_ scheduler.Loop   = (*Loop)(nil)
	_ scheduler.Poster = (*Loop)(nil)
)

// New returns a loop whose time starts now. Nothing runs before Run.
func New(clk clock.Clock, o Options) *Loop {
	l := &Loop{clk: clk, start: clk.Now(), stop: make(chan struct{})}
	l.turnTime = l.start
	l.io.patience = max(o.IOPatience, ioHangsAfter)
	l.alarm.ring = l.onAlarm
	l.runners.wake.L, l.runners.left.L = &l.mu, &l.mu
	l.workers.init(o.Workers, l.Post)
	l.slow.init(l.workers.most+spareSlowWorkers, l.Post)
	return l
}

// Run runs turns until Stop is called or ctx is done. It returns after the running turn, the jobs
// of RunIO and the offloaded work under way; queued turns are dropped. It is called once.
func (l *Loop) Run(ctx context.Context) {
	defer context.AfterFunc(ctx, l.Stop)()
	defer l.slow.stop()
	defer l.workers.stop()
	defer l.alarm.stop()
	l.mu.Lock()
	l.started, l.timerDue = true, true
	l.unlockAndWake()
	<-l.stop
	l.endRunners()
}

// Stop ends Run after the running turn. Whatever is posted from then on is dropped.
func (l *Loop) Stop() {
	l.stopped.Store(true)
	l.stopOnce.Do(func() { close(l.stop) })
}

// Busy is the total time spent running turns.
func (l *Loop) Busy() time.Duration { return time.Duration(l.busy.Load()) }

// Now implements scheduler.Clock. It is read once per batch of turns.
func (l *Loop) Now() scheduler.Instant { return l.now }

// UnixMilli implements scheduler.Clock.
func (l *Loop) UnixMilli() int64 { return l.turnTime.UnixMilli() }

// Defer implements scheduler.Loop. Before Run there is no end of a turn to wait for: f then gets a
// turn of its own.
func (l *Loop) Defer(f func()) {
	if !l.inTurn {
		l.Post(f)
		return
	}
	l.deferred = append(l.deferred, f)
}

// Offload implements scheduler.Loop.
func (l *Loop) Offload(work, done func()) { l.offload(&l.workers, work, done) }

// spareSlowWorkers is how many jobs of OffloadSlow may wait while others still use all cores.
const spareSlowWorkers = 8

// OffloadSlow is Offload for work that may take seconds, or wait for memory. It has its own
// workers, so the work of Offload never waits for it.
func (l *Loop) OffloadSlow(work, done func()) { l.offload(&l.slow, work, done) }

func (l *Loop) offload(to *workers, work, done func()) {
	l.offloads++
	to.add(job{work, func() {
		l.offloads--
		done()
	}})
}

// Post implements scheduler.Poster: a burst of posts wakes the loop once and is taken at once.
func (l *Loop) Post(f func()) {
	if l.stopped.Load() {
		return
	}
	l.mu.Lock()
	l.posted = append(l.posted, f)
	l.unlockAndWake()
}

// PostAndRun is Post by a goroutine that lends itself to the loop: if the loop sleeps, f and what follows
// from it run within this call. The caller holds no lock that a turn may want.
func (l *Loop) PostAndRun(f func()) {
	if l.stopped.Load() {
		return
	}
	l.mu.Lock()
	l.posted = append(l.posted, f)
	if !l.taken {
		l.serve(lentSteps)
	}
	l.unlockAndWake()
}

// Do is the barrier of tests: it runs f on the loop, after all that is due, and returns when the
// loop has nothing more to do at the clock's present time and no work is offloaded. It returns
// without f having run if the loop stops.
func (l *Loop) Do(f func()) {
	idle := make(chan struct{})
	l.mu.Lock()
	// Posted twice: the batch that is being taken may have read the clock before this call, the
	// next one has not.
	l.posted = append(l.posted, func() { l.Post(f) })
	l.barriers = append(l.barriers, idle)
	l.releaseBarriers()
	l.unlockAndWake()
	<-idle
}

func (l *Loop) onAlarm() {
	l.mu.Lock()
	l.timerDue = true
	l.unlockAndWake()
}

// runBatch runs the timers that are due and the functions posted so far, and reports whether
// another timer is due already. The caller has taken the loop.
func (l *Loop) runBatch(posted []func()) (timerDue bool) {
	l.readClock()
	began := l.turnTime
	if !l.fireDue() && len(posted) == 0 {
		return l.setAlarm()
	}
	for _, f := range posted {
		l.turn(f)
	}
	clear(posted)
	l.readClock()
	l.busy.Add(int64(l.turnTime.Sub(began)))
	return l.setAlarm()
}

func (l *Loop) readClock() {
	l.turnTime = l.clk.Now()
	l.now = max(l.now, scheduler.Instant(l.turnTime.Sub(l.start)))
}

// setAlarm sets the alarm for the next timer, or reports that this timer is due.
func (l *Loop) setAlarm() (timerDue bool) {
	if len(l.timers) == 0 {
		return false
	}
	at := l.timers[0].at
	if at > l.now {
		l.alarm.set(l.clk, at, at.Sub(l.now))
	}
	return at <= l.now
}

// turn runs one event and what it deferred.
func (l *Loop) turn(f func()) {
	if l.stopped.Load() {
		return
	}
	l.inTurn = true
	f()
	for i := 0; i < len(l.deferred); i++ { // grows while it runs
		l.deferred[i]()
	}
	clear(l.deferred)
	l.deferred = l.deferred[:0]
	l.inTurn = false
}

// releaseBarriers lets the callers of Do return if the loop has stopped or is idle. Holds mu.
func (l *Loop) releaseBarriers() {
	if len(l.barriers) == 0 {
		return
	}
	busy := l.taken || len(l.posted) > 0 || l.timerDue || l.offloads > 0 || l.io.isBusy()
	if busy && !l.stopped.Load() {
		return
	}
	for _, idle := range l.barriers {
		close(idle)
	}
	l.barriers = nil
}
