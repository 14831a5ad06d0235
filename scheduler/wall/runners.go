package wall

import (
	"math"
	"runtime"
	"sync"
)

// lentSteps is how many batches of turns or of I/O the caller of PostAndRun runs at most: it has
// work of its own. A produce takes four: the append, its write, the response, and its write.
const lentSteps = 8

// runners are the loop's own goroutines. One starts when there is work and none is idle, so there
// are about as many as batches of I/O have run at one time. All fields are guarded by Loop.mu.
type runners struct {
	wake    sync.Cond // idle runners wait here
	left    sync.Cond // Run waits here, after Stop, for the work under way
	idle    int       // waiting and not signalled
	called  bool      // one runner is about to look for work
	ended   bool
	running sync.WaitGroup
}

// unlockAndWake releases mu. It calls a runner if there is work that no goroutine will do soon.
// Every goroutine calls it before it begins a batch, so one call at a time is enough.
func (l *Loop) unlockAndWake() {
	r := &l.runners
	if r.called || r.ended || !l.hasTurns() && !l.io.needsRunner() {
		l.mu.Unlock()
		return
	}
	r.called = true
	if r.idle == 0 {
		r.running.Go(l.run)
		l.mu.Unlock()
		return
	}
	r.idle--
	l.mu.Unlock()
	r.wake.Signal()
}

// hasTurns reports whether a goroutine should take the loop. Holds mu.
func (l *Loop) hasTurns() bool {
	return (len(l.posted) > 0 || l.timerDue) && l.started && !l.taken && !l.stopped.Load() &&
		!l.io.hangs()
}

// run is a runner.
func (l *Loop) run() {
	r := &l.runners
	l.mu.Lock() // no deferred Unlock: a turn that panics does not hold mu
	for !r.ended {
		r.called = false
		l.serve(math.MaxInt)
		l.awaitOffloaded()
		if !r.ended {
			r.idle++
			r.wake.Wait()
		}
	}
	l.mu.Unlock()
}

// awaitOffloaded yields once before a runner sleeps, while work is offloaded. A completion is
// likely to come within microseconds, and this made bursts of short offloads 40 % cheaper.
// Holds mu.
func (l *Loop) awaitOffloaded() {
	r := &l.runners
	for !r.called && !l.taken && l.offloads > 0 {
		r.called = true
		l.mu.Unlock()
		runtime.Gosched()
		l.mu.Lock()
		r.called = false
		if l.serve(math.MaxInt) == 0 {
			return
		}
	}
}

// serve runs batches of turns and of I/O, turns first, until there are none or it has run most.
// It returns their number. Holds mu, which it releases during each batch.
func (l *Loop) serve(most int) (steps int) {
	for ; steps < most; steps++ {
		if l.hasTurns() {
			l.serveTurns()
		} else if l.io.canStart() {
			l.serveIO()
		} else {
			break
		}
	}
	l.releaseBarriers()
	if l.stopped.Load() {
		l.runners.left.Signal()
	}
	return steps
}

// serveTurns takes the loop for one batch. Holds mu.
func (l *Loop) serveTurns() {
	batch := l.posted
	l.posted, l.taken, l.timerDue = l.spare[:0], true, false
	l.unlockAndWake()
	timerDue := l.runBatch(batch)
	l.mu.Lock()
	l.spare, l.taken, l.timerDue = batch, false, l.timerDue || timerDue
	l.io.now = l.now
	l.io.add(l.newIO)
	clear(l.newIO)
	l.newIO = l.newIO[:0]
}

// endRunners waits for the running turn and for all I/O, and then for the runners' exit.
func (l *Loop) endRunners() {
	r := &l.runners
	l.mu.Lock()
	for l.taken || l.io.isBusy() {
		r.left.Wait()
	}
	r.ended = true
	l.releaseBarriers()
	l.mu.Unlock()
	r.wake.Broadcast()
	r.running.Wait()
}
