package wall

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

const (
	// ioBatch is how many jobs a goroutine takes at once. Their completions are one batch of turns.
	ioBatch = 8
	// mostIOBatches bounds the goroutines that a stalled disk can hold.
	mostIOBatches = 32
	// ioHangsAfter is how long a batch may block, at least, before the loop waits for it.
	ioHangsAfter = 5 * time.Second
)

// ioJob makes a system call, and returns the turn that follows it, or nil.
type ioJob = func() (done func())

// RunIO runs job outside the loop, after the running batch of turns. The function that job
// returns, if it is not nil, gets a turn. RunIO is for system calls that take microseconds, such as
// a write to the page cache or to a socket that does not block. Jobs run in any order and in
// parallel, and all have run when Run returns.
//
// If no further turn is waiting, the goroutine that ran the batch leaves the loop and runs the jobs
// itself, without the cost of a switch. Otherwise it keeps the loop, and a runner does the I/O.
//
// A job that hangs also holds the rest of its batch, which may be responses to any connection. So
// after Options.IOPatience no turn runs until it returns: the node's heartbeats and its liveness
// checks then stop, and other nodes take over.
func (l *Loop) RunIO(job func() (done func())) {
	if l.inTurn {
		l.newIO = append(l.newIO, job)
	} else if done := job(); done != nil { // before Run
		l.Post(done)
	}
}

// ioQueue is the jobs of RunIO. It is guarded by Loop.mu.
type ioQueue struct {
	jobs    []ioJob
	next    int                 // jobs before it are taken
	running []scheduler.Instant // when each running batch began, oldest first
	now     scheduler.Instant   // the loop's time after its latest batch of turns

	patience time.Duration // see Options.IOPatience
}

func (q *ioQueue) waiting() int { return len(q.jobs) - q.next }

func (q *ioQueue) isBusy() bool { return q.waiting() > 0 || len(q.running) > 0 }

func (q *ioQueue) hangs() bool {
	return len(q.running) > 0 && q.now.Sub(q.running[0]) > q.patience
}

func (q *ioQueue) canStart() bool { return q.waiting() > 0 && len(q.running) < mostIOBatches }

// needsRunner reports whether more jobs wait than the goroutines that do I/O will take next.
func (q *ioQueue) needsRunner() bool {
	return q.canStart() && q.waiting() > len(q.running)*ioBatch
}

func (q *ioQueue) add(jobs []ioJob) { q.jobs = append(q.jobs, jobs...) }

// take moves the oldest jobs to batch, at a constant cost per job, and returns their number.
func (q *ioQueue) take(batch []ioJob) int {
	n := copy(batch, q.jobs[q.next:])
	if q.next += n; q.next >= len(q.jobs)/2 {
		rest := copy(q.jobs, q.jobs[q.next:])
		clear(q.jobs[rest:])
		q.jobs, q.next = q.jobs[:rest], 0
	}
	return n
}

// serveIO runs one batch of jobs and posts their completions. Holds mu.
func (l *Loop) serveIO() {
	var jobs [ioBatch]ioJob
	var done [ioBatch]func()
	n := l.io.take(jobs[:])
	began := l.io.now
	l.io.running = append(l.io.running, began)
	l.unlockAndWake()
	for i, job := range jobs[:n] {
		done[i] = job()
	}
	l.mu.Lock()
	at := slices.Index(l.io.running, began)
	l.io.running = slices.Delete(l.io.running, at, at+1)
	for _, f := range done[:n] {
		if f != nil && !l.stopped.Load() {
			l.posted = append(l.posted, f)
		}
	}
}
