package osdisk

import "sync"

// maxWorkers bounds the goroutines that block in the kernel. Those that sync are at most maxSlow: when a hundred
// segments roll at a time, the others still read and write.
const (
	maxWorkers = 32
	maxSlow    = 16
)

// workers runs jobs on goroutines that start when needed. submit never blocks.
type workers struct {
	mu       sync.Mutex
	wake     sync.Cond
	queue    []func()
	slow     []func() // syncs, which give way to all else
	slowBusy int      // syncs under way
	started  int
	idle     int
	closed   bool
	running  sync.WaitGroup
}

func newWorkers() *workers {
	w := &workers{}
	w.wake.L = &w.mu
	return w
}

// submit queues a job; it reports false, and drops the job, after close.
func (w *workers) submit(job func()) bool { return w.add(&w.queue, job) }

// submitSlow is submit for a sync.
func (w *workers) submitSlow(job func()) bool { return w.add(&w.slow, job) }

func (w *workers) add(queue *[]func(), job func()) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return false
	}
	*queue = append(*queue, job)
	if w.idle >= len(w.queue)+w.slowReady() || w.started == maxWorkers {
		w.wake.Signal()
		return true
	}
	w.started++
	w.running.Go(w.run)
	return true
}

// enter makes close wait for a job that runs on another goroutine, until leave. It reports false
// after close.
func (w *workers) enter() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.closed {
		w.running.Add(1)
	}
	return !w.closed
}

func (w *workers) leave() { w.running.Done() }

// slowReady is how many of the syncs that wait may begin.
func (w *workers) slowReady() int { return min(len(w.slow), maxSlow-w.slowBusy) }

// close waits until all that was submitted has run and the goroutines are gone.
func (w *workers) close() {
	w.mu.Lock()
	w.closed = true
	w.wake.Broadcast()
	w.mu.Unlock()
	w.running.Wait()
}

func (w *workers) run() {
	for {
		job, isSlow := w.next()
		if job == nil {
			return
		}
		job()
		if isSlow {
			w.endSlow()
		}
	}
}

// endSlow makes room for the next sync. The worker that calls it looks for that itself, unless something quicker waits.
func (w *workers) endSlow() {
	w.mu.Lock()
	w.slowBusy--
	if w.slowReady() > 0 {
		w.wake.Signal()
	}
	w.mu.Unlock()
}

// next waits for a job; nil means that the workers are closed and none is left for this one.
func (w *workers) next() (job func(), isSlow bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		switch {
		case len(w.queue) > 0:
			return pop(&w.queue), false
		case w.slowReady() > 0:
			w.slowBusy++
			return pop(&w.slow), true
		case w.closed:
			return nil, false // syncs that wait are for the workers that sync now
		}
		w.idle++
		w.wake.Wait()
		w.idle--
	}
}

func pop(queue *[]func()) func() {
	job := (*queue)[0]
	(*queue)[0] = nil
	*queue = (*queue)[1:]
	return job
}
