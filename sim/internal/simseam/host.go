// Package simseam runs backup, restore, standby and rebalance in the simulator. Their blocking code
// runs in coroutines that the events of a virtual node resume, one at a time, so a seed decides the
// run.
package simseam

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// Host implements seam.Host. Its blocking methods may be called only within Go.
type Host struct {
	loop    *virtual.Node
	tasks   []*task // that have not ended
	current *task   // nil between the turns of tasks

	isInterrupted bool
}

// task is a coroutine.
type task struct {
	next  func() (struct{}, bool)
	stop  func()
	yield func(struct{}) bool
}

// stopped is the panic that unwinds a task in Stop.
type stopped struct{}

// NewHost returns a host on a node of the virtual world.
func NewHost(loop *virtual.Node) *Host { return &Host{loop: loop} }

// Go runs blocking code, from the node's next turn on.
func (h *Host) Go(f func()) {
	t := &task{}
	t.next, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if x := recover(); x != nil && x != (stopped{}) {
				panic(x)
			}
		}()
		t.yield = yield
		f()
	})
	h.tasks = append(h.tasks, t)
	h.loop.After(0, func() { h.resume(t) })
}

func (h *Host) resume(t *task) {
	invariant.Check(h.current == nil, "simseam: a callback ran inside the call that took it")
	h.current = t
	_, isWaiting := t.next()
	if h.current = nil; !isWaiting {
		h.tasks = slices.DeleteFunc(h.tasks, func(o *task) bool { return o == t })
	}
}

// Await starts an operation and blocks until it calls done, in a later turn.
func (h *Host) Await(start func(done func())) {
	t := h.current
	invariant.Check(t != nil, "simseam: a blocking call outside of Go")
	start(func() { h.resume(t) })
	if !t.yield(struct{}{}) {
		panic(stopped{})
	}
}

// await is Await for an operation that may fail.
func (h *Host) await(start func(done func(error))) (err error) {
	h.Await(func(done func()) {
		start(func(result error) {
			err = result
			done()
		})
	})
	return err
}

// Stop ends all tasks, as a killed process ends. Without it, waiting tasks are never freed.
func (h *Host) Stop() {
	for _, t := range h.tasks {
		t.stop()
	}
	h.tasks = nil
}

// Now implements seam.Host.
func (h *Host) Now() time.Time { return time.UnixMilli(h.loop.UnixMilli()) }

// Sleep implements seam.Host.
func (h *Host) Sleep(d time.Duration) error {
	if h.Await(func(done func()) { h.loop.After(d, done) }); h.isInterrupted {
		return seam.AsPermanent(errors.New("interrupted"))
	}
	return nil
}

// Interrupt makes Sleep fail from now on, as a signal does.
func (h *Host) Interrupt() { h.isInterrupted = true }

// IsInterrupted reports whether Interrupt was called.
func (h *Host) IsInterrupted() bool { return h.isInterrupted }

// Parallel implements seam.Host.
func (h *Host) Parallel(n, atOnce int, job func(i int)) {
	if n == 0 {
		return
	}
	h.Await(func(done func()) {
		taken, working := 0, min(n, atOnce)
		for range working {
			h.Go(func() {
				for taken < n {
					taken++
					job(taken - 1)
				}
				if working--; working == 0 {
					h.loop.After(0, done)
				}
			})
		}
	})
}

// core implements seam.Core on the host's node.
type core struct {
	host *Host
	env  *env.Env
}

// StartCore implements seam.Host. The directories must be of this package.
func (h *Host) StartCore(dirs []seam.Dir) (seam.Core, error) {
	e := &env.Env{Loop: h.loop, Event: event.Discard}
	stream := fmt.Sprint("backup/", int64(h.loop.Now()), "/") // a repeated command draws other ids
	e.Rand = func(purpose string) *rand.Rand {
		return virtual.Rand(h.loop.World().Seed()+uint64(h.loop.ID()), stream+purpose)
	}
	for _, dir := range dirs {
		e.Disks = append(e.Disks, dir.(*Dir).disk)
	}
	e.Disk = e.Disks[0]
	return &core{h, e}, nil
}

// Run implements seam.Core.
func (c *core) Run(f func(e *env.Env, done func(error))) error {
	return c.host.await(func(done func(error)) {
		c.host.loop.After(0, func() { f(c.env, done) })
	})
}

// Close implements seam.Core. Timers of the core end only with the node's process.
func (*core) Close() {}
