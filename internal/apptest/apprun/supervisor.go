package apprun

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
)

// stopTimeout is the time from SIGTERM to SIGKILL, as in docker stop.
const stopTimeout = 10 * time.Second

// supervisor keeps the instances running, except while a fault has them down. The run calls it, and
// so does the simulation's loop. It never waits for that loop.
type supervisor struct {
	options *Options
	journal *journal

	hasResponses atomic.Bool // an instance has responded to an HTTP request

	mu        sync.Mutex
	env       []string
	instances []*instance // by number, from 1
	exits     []exit      // that no signal caused
	faults    int         // so far
	crashes   []string    // of processes after SIGTERM
	hangs     int         // processes that needed SIGKILL after SIGTERM
	missed    int         // faults whose signal would not have reached the sender
	// ended are the ends of faults that the recording does not have yet.
	ended []schedule.Input
}

// instance is one copy of the application, through all its restarts.
type instance struct {
	number  int
	process *process   // nil while it is down
	input   chan *item // lines or requests for the process
	starts  int
	history []period

	fault       *schedule.Input // that is active
	isSignalled bool            // the end of its process is no exit of its own
	isRetired   bool            // it does not start again
	downFor     time.Duration   // after its process has ended
	backoff     time.Duration   // after its last exit

	// starvedAtStop is how long the process had waited for a CPU when it got SIGTERM.
	starvedAtStop time.Duration

	startedAt, stoppedAt                time.Time
	startAt, resumeAt, killAt, retireAt time.Time // zero: not planned
}

// period is the begin of a state of an instance.
type period struct {
	at    scheduler.Instant
	state string // running, paused, stopping, down or retired
}

// exit is the end of a process that no signal of the supervisor caused.
type exit struct {
	instance string
	status   string
	reason   string // the status, with the exception or panic
	details  string // the same, or else the status with the last line of the standard error
}

func (in *instance) name() string { return fmt.Sprintf("instance-%d", in.number) }

func (s *supervisor) enter(in *instance, state, event string, isNotable bool) {
	in.history = append(in.history, period{s.journal.now(), state})
	s.journal.event(in.name(), event, isNotable)
}

// begin adds the instances, which the next tend starts.
func (s *supervisor) begin(env []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.env = env
	for range s.options.Instances {
		s.add()
	}
}

func (s *supervisor) add() *instance {
	s.instances = append(s.instances, &instance{number: len(s.instances) + 1})
	return s.instances[len(s.instances)-1]
}

// tend does what is due for each instance.
func (s *supervisor) tend() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	isDue := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	for _, in := range s.instances {
		if in.process != nil && in.process.hasEnded() {
			s.onEnded(in, now)
		}
		if isDue(in.resumeAt) {
			s.resume(in)
			s.endFault(in)
		}
		if isDue(in.retireAt) {
			in.retireAt = time.Time{}
			s.retire(in)
		}
		if isDue(in.killAt) {
			s.killHanging(in, now)
		}
		if in.process == nil && !in.isRetired && !now.Before(in.startAt) {
			if err := s.start(in); err != nil {
				return fmt.Errorf("cannot run the application: %w", err)
			}
		}
	}
	return nil
}

// killHanging first adds the time for which the process has waited for a CPU.
func (s *supervisor) killHanging(in *instance, now time.Time) {
	const longest = time.Duration(float64(stopTimeout) / leastShare)
	starved := in.process.WaitedForCPU() - in.starvedAtStop
	if in.killAt = in.stoppedAt.Add(min(stopTimeout+starved, longest)); in.killAt.After(now) {
		return
	}
	in.killAt = time.Time{}
	in.process.kill()
	s.hangs++
	s.journal.event(in.name(), "gets SIGKILL: it still runs "+stopTimeout.String()+" after SIGTERM",
		true)
}

func (s *supervisor) start(in *instance) (err error) {
	in.starts++
	o, name, port := s.options, in.name(), 0
	stream := fmt.Sprintf("%s, start %d", name, in.starts)
	env := append(slices.Clone(s.env), fmt.Sprint("LOCKSTEP_INSTANCE=", in.number))
	if o.Request != nil {
		if port, err = freePort(); err != nil {
			return err
		}
		env = append(env, fmt.Sprint("PORT=", port))
	}
	s.enter(in, "running", "starts", false)
	in.process, err = startProcess(o.App, env, true, func(text string, isStdout bool) {
		ids := o.Samples.find(nil, []byte(text))
		if isStdout && s.isResult(text, ids) {
			s.journal.print(name, text, ids, stream)
		} else {
			s.journal.print(name, text, ids, "")
		}
	})
	if err == nil && !o.readsTopic() {
		in.input = make(chan *item, maxRecords)
		s.deliver(in, stream, port)
	}
	if in.startedAt = time.Now(); in.retireAt.IsZero() {
		s.endFault(in)
	}
	return err
}

// isResult reports whether a line of the standard output is an output or an acknowledgement. A
// producer's log may name a record that it has not written.
func (s *supervisor) isResult(text string, ids []id) bool {
	if o := s.options; o.readsLines() && len(ids) == 1 {
		return strings.TrimSpace(text) == strings.TrimSpace(o.Samples.line(newItem(ids[0], o)))
	}
	return s.options.Outputs != nil && !s.options.writesTopic()
}

func (s *supervisor) onEnded(in *instance, now time.Time) {
	const firstBackoff, lastBackoff = 100 * time.Millisecond, 3 * time.Second
	p := in.process
	if in.isSignalled {
		state := "down"
		if in.isRetired {
			state = "retired"
		}
		s.enter(in, state, "has ended", false) // the status would be that of the shell
		if cause := p.crash(); cause != "" && p.isStopping.Load() {
			s.crashes = append(s.crashes, cause)
		}
		in.startAt = now.Add(in.downFor)
	} else {
		if now.Sub(in.startedAt) > stopTimeout {
			in.backoff = 0
		}
		in.backoff = min(max(2*in.backoff, firstBackoff), lastBackoff)
		in.startAt = now.Add(in.backoff)
		reason := appfuzz.WithAssertion(p.status(), p.stderr.String())
		details := appfuzz.WithCause(p.status(), p.stderr.String())
		s.exits = append(s.exits, exit{in.name(), p.status(), reason, details})
		s.enter(in, "down", "exits by itself: "+details, true)
	}
	in.process, in.isSignalled, in.downFor = nil, false, 0
	in.killAt, in.resumeAt = time.Time{}, time.Time{}
	if in.isRetired {
		s.endFault(in)
	}
}

func (s *supervisor) resume(in *instance) {
	if !in.resumeAt.IsZero() {
		in.resumeAt = time.Time{}
		s.enter(in, "running", "gets SIGCONT", false)
		in.process.Resume()
	}
}

// stop ends an instance's process gracefully. The instance starts again after some time.
func (s *supervisor) stop(in *instance, downFor time.Duration) {
	if in.process == nil || in.isSignalled {
		return
	}
	s.resume(in)
	in.stoppedAt, in.starvedAtStop = time.Now(), in.process.WaitedForCPU()
	in.isSignalled, in.downFor, in.killAt = true, downFor, in.stoppedAt.Add(stopTimeout)
	s.enter(in, "stopping", "gets SIGTERM", false)
	in.process.isStopping.Store(true)
	in.process.Terminate()
}

func (s *supervisor) retire(in *instance) {
	if in.isRetired = true; in.process == nil {
		s.endFault(in)
	}
	s.stop(in, 0)
}

// each calls f for each instance, with the lock.
func (s *supervisor) each(f func(in *instance)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, in := range s.instances {
		f(in)
	}
}

func (s *supervisor) processes() (all []*process) {
	s.each(func(in *instance) {
		if in.process != nil {
			all = append(all, in.process)
		}
	})
	return all
}

func (s *supervisor) exitsSoFar() []exit {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.exits)
}

// starts counts those of all instances.
func (s *supervisor) starts() (n int) {
	s.each(func(in *instance) { n += in.starts })
	return n
}

func (s *supervisor) badShutdowns() (hangs int, crashes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hangs, slices.Clip(s.crashes)
}

func (s *supervisor) missedSoFar() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.missed
}

// killAll returns when no process of the application is left.
func (s *supervisor) killAll() {
	s.each(func(in *instance) { in.isRetired, in.isSignalled = true, true })
	for _, p := range s.processes() {
		p.kill()
		_ = p.Close() // the run has its verdict
		<-p.lifetime.Done()
	}
}
