package storage

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/invariant"
)

// upkeep is what a log does on its disk behind its appends: it settles segments, writes back what the active one
// has, deletes old segments and puts compacted ones in their place. One task runs at a time, in order; appends
// are written and answered meanwhile. Only a deletion lets later tasks pass: see yield.
//
// A task of the pipeline that changes the same files runs alone: it waits until upkeep has nothing left to do,
// and no task of upkeep begins before it ends.
type upkeep struct {
	log    *Log
	tasks  []upkeepTask
	busy   bool
	woken  bool   // pump runs at the end of this turn, or later
	alone  bool   // a task of the pipeline runs alone
	onIdle func() // begins that task; nil: none waits
	behind func() // runs when few tasks wait again; nil: nothing waits for that
}

type upkeepTask struct {
	task
	kind upkeepKind
}

// upkeepKind is the order of a task relative to the deletions of old segments.
type upkeepKind int8

const (
	ordered  upkeepKind = iota // begins after all earlier deletions have ended
	passing                    // needs neither the files of deleted segments nor their absence
	deleting                   // is a deletion
)

// mostBehind is how many tasks may wait before appends wait for them: a log that rolls faster than its disk settles segments would
// have ever more to recover, and to close. Deletions do not count, because yield deletes a segment
// for each task that passes.
const mostBehind = 16

// catchUp calls done when few tasks wait.
func (u *upkeep) catchUp(done func()) {
	u.behind = done
	if u.tellWhoWaits(); u.behind != nil {
		u.wake()
	}
}

func (u *upkeep) tellWhoWaits() {
	most := u.log.env.Buggify.Threshold("storage/upkeep-behind", mostBehind)
	if done := u.behind; done != nil && u.backlog() <= most {
		u.behind = nil
		done()
	}
}

// backlog counts the waiting tasks other than deletions.
func (u *upkeep) backlog() (n int) {
	for _, t := range u.tasks {
		if t.kind != deleting {
			n++
		}
	}
	return n
}

// queue puts a task behind those that wait.
func (u *upkeep) queue(what string, run func(done func(error)), done func(error)) {
	u.queueAs(ordered, what, run, done)
}

func (u *upkeep) queueAs(kind upkeepKind, what string, run func(func(error)), done func(error)) {
	u.log.settled = false
	u.tasks = append(u.tasks, upkeepTask{task{what: what, run: run, done: done}, kind})
	if u.log.failure != nil {
		u.abort(ErrOffline)
		return
	}
	u.wake()
}

// await calls done after all tasks so far, other than deletions.
func (u *upkeep) await(done func(error)) {
	u.queueAs(passing, "await", func(next func(error)) { next(nil) }, done)
}

func (u *upkeep) wake() {
	if u.woken && !u.isAwaited() { // else UpkeepLate may have put the pump off
		return
	}
	u.woken = true
	if x := u.log.env.Buggify; !u.isAwaited() && x.Fires(buggify.UpkeepLate) {
		u.log.env.Loop.AfterFunc(x.Delay(buggify.UpkeepLate, 2*time.Second), u.pump)
		return
	}
	u.log.env.Loop.Defer(u.pump)
}

// isAwaited reports whether something waits until few tasks are left, or none.
func (u *upkeep) isAwaited() bool { return u.onIdle != nil || u.behind != nil || u.log.closed }

// pump begins the next task, or the one that waits to be alone.
func (u *upkeep) pump() {
	u.woken = false
	switch {
	case u.busy || u.alone:
	case len(u.tasks) > 0 && u.log.failure == nil:
		u.start()
	case u.onIdle != nil:
		begin := u.onIdle
		u.onIdle = nil
		begin()
	}
}

func (u *upkeep) start() {
	l, t := u.log, u.tasks[0]
	u.tasks[0] = upkeepTask{}
	u.tasks = u.tasks[1:]
	u.busy = true
	t.run(func(err error) {
		l.fail(t.what, err)
		u.busy = false
		if t.done != nil { // abort does not answer a task that has begun
			t.done(offlineIf(cmp.Or(l.failure, err)))
		}
		u.wake()
		u.tellWhoWaits()
	})
}

// yield lets the next task pass the running deletion and the queued ones, if a roll waits for
// upkeep. A deletion calls it after each segment. On a full disk the deletion comes first.
// No task passes an ordered one, such as the swap of a compaction.
//
// Counter-example without it:
//  1. Retention deletes 300 segments, with an fsync for each.
//  2. The log rolls more than mostBehind times meanwhile, so its appends wait for all the rest.
//  3. A follower does not fetch while it waits, and leaves the ISR of each partition of its leader.
func (u *upkeep) yield(resume func(error)) {
	l := u.log
	l.assert(u.busy, "upkeep yields without a running task")
	i := slices.IndexFunc(u.tasks, func(t upkeepTask) bool { return t.kind != deleting })
	if u.behind == nil || i < 0 || u.tasks[i].kind != passing || l.failure != nil || l.isFull() {
		resume(nil)
		return
	}
	t := u.tasks[i]
	u.tasks = slices.Delete(u.tasks, i, i+1)
	t.run(func(err error) {
		l.fail(t.what, err)
		err = cmp.Or(l.failure, err)
		if t.done != nil {
			t.done(offlineIf(err))
		}
		u.tellWhoWaits()
		resume(err)
	})
}

// runAlone runs a task of the pipeline when no task of upkeep is under way or waits.
func (u *upkeep) runAlone(run func(done func(error)), done func(error)) {
	invariant.Check(!u.alone && u.onIdle == nil, "%s: two tasks of a log's pipeline at a time", u.log.partition)
	begin := func() {
		if err := u.log.failure; err != nil {
			done(err)
			return
		}
		u.alone = true
		run(func(err error) {
			u.alone = false
			u.wake()
			done(err)
		})
	}
	if u.busy || len(u.tasks) > 0 {
		u.onIdle = begin
		u.wake()
		return
	}
	begin()
}

// abort answers the tasks that wait with err. The one under way goes on to its end.
func (u *upkeep) abort(err error) {
	tasks := u.tasks
	u.tasks = nil
	u.log.env.Loop.Defer(func() {
		for _, t := range tasks {
			if t.done != nil {
				t.done(err)
			}
		}
		u.tellWhoWaits()
	})
	u.wake()
}
